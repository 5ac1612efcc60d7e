/**
 * Thrown when something that the server depends on, such as NATS, an object store or a backup,
 * cannot be used as it is. The message is for the operator: what is wrong, and how to correct it.
 */
export class UnusableDependency extends Error {
  override readonly name: string = 'UnusableDependency';
}
