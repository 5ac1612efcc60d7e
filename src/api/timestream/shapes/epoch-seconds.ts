/** Times in answers: seconds since 1970 (UTC), with milliseconds as a fraction. */
export function epochSeconds(ms: number): number {
  return Math.floor(ms) / 1000;
}
