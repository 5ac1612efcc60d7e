/** Times in responses: seconds since the Unix epoch, with milliseconds as a fraction. */
export function epochSeconds(ms: number): number {
  return Math.floor(ms) / 1000;
}
