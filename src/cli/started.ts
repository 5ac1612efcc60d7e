/** Types shared by all kinds of server that `tessera serve` starts. */
import type { Config } from '../host/config/config.ts';
import type { OptionName } from '../host/config/options.ts';
import type { Logger } from '../host/logger.ts';

/** The flags of the command line; those that were not given are absent. */
export type ServeFlags = Readonly<Partial<Record<OptionName, string | boolean>>>;

export interface StartDeps {
  readonly config: Config;
  readonly flags: ServeFlags;
  readonly logger: Logger;
}

/** A running server, and the text that its user is shown. */
export interface Started {
  readonly banner: readonly string[];
  /** Resolves with the exit code, if that is not 0. */
  stop(): Promise<number> | Promise<void>;
}
