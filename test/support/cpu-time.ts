/** Options that make a Vitest benchmark measure CPU time, which other load barely affects. */
export const CPU_TIME = {
  time: 1500,
  warmupTime: 500,
  throws: true,
  now(): number {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000;
  },
};
