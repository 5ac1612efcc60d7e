/** Thrown when a task stops before its end. It can be resumed. */
export class LoadStopped extends Error {
  override readonly name = 'LoadStopped';
}
