export const CAMPAIGNS: readonly {
  readonly name: string;
  readonly jobs: (seconds: number) => readonly { readonly settings: Record<string, string> }[];
}[];
