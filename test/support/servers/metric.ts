/** Reads values from a server's metrics page. */

/** Returns a metric's value, or 0 if it is absent. Labels must be written as on the page. */
export async function metric(url: string, name: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  const line = text.split('\n').find((each) => each.startsWith(`${name} `));
  return Number(line?.slice(line.lastIndexOf(' ') + 1) ?? 0);
}
