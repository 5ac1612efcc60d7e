export const TIERS: Record<number, readonly { projects: readonly string[]; yields?: boolean }[]>;
