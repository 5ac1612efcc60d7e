/**
 * Reports transfer progress on stderr: as a bar on a terminal, otherwise as a line every ten
 * seconds.
 *
 *   importing  ████████░░░░░░░░  48%  1,440,000 rows  52,300 rows/s  0:30 left
 */
import { Presets, SingleBar } from 'cli-progress';

const LINE_EVERY_MS = 10_000;
/** A short transfer needs no bar. */
const DISPLAY_DELAY_MS = 500;

export class Progress {
  readonly #what: string;
  readonly #bytes: number;
  readonly #startedMs = performance.now();
  readonly #bar: SingleBar | undefined;
  #isVisible = false;
  #renderedMs = performance.now();
  #doneBytes = 0;
  #doneRows = 0;
  #firstBytes = 0;

  /** `bytes` is the size of all that has to be done, in any unit; 0 if it is not known. */
  constructor(what: string, bytes: number) {
    this.#what = what;
    this.#bytes = bytes;
    if (!process.stderr.isTTY) return;
    const format = bytes > 0 ? `${what}  {bar} {percentage}%  {status}` : `${what}  {status}`;
    const options = { format, stream: process.stderr, hideCursor: true, clearOnComplete: true };
    this.#bar = new SingleBar(options, Presets.shades_classic);
  }

  /** Sets the work done by an earlier run, which is excluded from the rate. */
  begin(done: { readonly bytes: number }): void {
    this.#firstBytes = done.bytes;
    this.#doneBytes = done.bytes;
  }

  add({ bytes = 0, rows = 0 }: { readonly bytes?: number; readonly rows?: number }): void {
    this.#doneBytes += bytes;
    this.#doneRows += rows;
    const now = performance.now();
    if (this.#bar !== undefined) this.#draw(now);
    else if (now - this.#renderedMs > LINE_EVERY_MS) {
      this.#renderedMs = now;
      const percent = Math.floor((100 * this.#doneBytes) / this.#bytes);
      const part = this.#bytes > 0 ? `${percent}%  ` : '';
      process.stderr.write(`${this.#what}  ${part}${this.#statusText(now)}\n`);
    }
  }

  get seconds(): number {
    return (performance.now() - this.#startedMs) / 1000;
  }

  end(): void {
    if (this.#isVisible) this.#bar?.stop();
  }

  #draw(now: number): void {
    if (!this.#isVisible && now - this.#startedMs < DISPLAY_DELAY_MS) return;
    if (!this.#isVisible) this.#bar?.start(this.#bytes, 0, { status: '' });
    this.#isVisible = true;
    this.#bar?.update(Math.min(this.#doneBytes, this.#bytes), { status: this.#statusText(now) });
  }

  #statusText(now: number): string {
    const seconds = (now - this.#startedMs) / 1000;
    const rate = this.#doneRows / seconds;
    const speed = (this.#doneBytes - this.#firstBytes) / seconds;
    const left =
      speed > 0 && this.#bytes > 0 ? (this.#bytes - this.#doneBytes) / speed : Number.NaN;
    const rest = left >= 0 ? `  ${durationText(left)} left` : '';
    if (this.#doneRows === 0) return rest.trim();
    return `${numberText(this.#doneRows)} rows  ${numberText(rate)} rows/s${rest}`;
  }
}

export function numberText(value: number): string {
  return Math.round(value).toLocaleString('en-US');
}

export function rowsText(count: number): string {
  return `${numberText(count)} ${count === 1 ? 'row' : 'rows'}`;
}

export function durationText(seconds: number): string {
  const whole = Math.round(seconds);
  const [hours, minutes] = [Math.floor(whole / 3600), Math.floor(whole / 60) % 60];
  const rest = String(whole % 60).padStart(2, '0');
  return hours > 0 ? `${hours}:${String(minutes).padStart(2, '0')}:${rest}` : `${minutes}:${rest}`;
}
