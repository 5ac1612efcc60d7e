export const TIERS: Record<number, readonly (readonly string[])[]>;
