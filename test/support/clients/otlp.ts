/** Builds OTLP metrics requests as JSON, and sends them. */
import type { SharedTessera } from '../servers/shared-tessera.ts';

export function attributesOf(strings: Readonly<Record<string, string>>): readonly object[] {
  return Object.entries(strings).map(([key, stringValue]) => ({ key, value: { stringValue } }));
}

export const gauge = (name: string, ...dataPoints: readonly object[]) => ({
  name,
  gauge: { dataPoints },
});

/** A request without a resource or a scope. */
export const exportOf = (...metrics: readonly object[]) => ({
  resourceMetrics: [{ scopeMetrics: [{ metrics }] }],
});

/** Sends an object as JSON, and bytes as they are. */
export async function postOtlp(
  server: Pick<SharedTessera, 'url' | 'accessKeyId' | 'secretAccessKey'>,
  request: object,
  headers: Readonly<Record<string, string>> = {},
  path = '/v1/metrics',
) {
  const response = await fetch(`${server.url}${path}`, {
    method: 'POST',
    headers: {
      authorization: `Bearer ${server.accessKeyId}:${server.secretAccessKey}`,
      'content-type': 'application/json',
      ...headers,
    },
    body: request instanceof Uint8Array ? Uint8Array.from(request) : JSON.stringify(request),
  });
  const type = response.headers.get('content-type');
  const bytes = Buffer.from(await response.arrayBuffer());
  const body = type === 'application/json' ? JSON.parse(`${bytes}`) : bytes;
  return { status: response.status, type, body };
}
