/** Passes the server's answer to a new alert from the dialog to the Alerts page, which shows it. */
import { signal } from '@preact/signals';

/** The note says where the alert's notifications go, or that they go nowhere. */
export const created = signal<{ readonly name: string; readonly note: string } | undefined>(
  undefined,
);
