/** Like Promise.all(), but rejects only when all have ended, so that what they use can be freed. */
export function allEnded<T>(promises: readonly Promise<T>[]): Promise<T[]> {
  return Promise.all(promises).catch(async (error: unknown) => {
    await Promise.allSettled(promises);
    throw error;
  });
}
