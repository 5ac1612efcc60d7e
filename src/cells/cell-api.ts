/**
 * What cells offer to each other and to `tessera cells`, at POST /cell/STEP. A request is a line of
 * JSON, which bytes may follow. It needs a secret from the credentials file (cell-secrets.ts).
 */
import type { TableId, TileId } from '../base/brand.ts';
import type { AccountDefinition, CompletedStatements, Phase, Placement } from '../catalog/api.ts';
import type { HttpPost } from '../host/network/http-post.ts';
import type { FileHeaders } from '../substrate/buckets/api.ts';
import type { DeletedRowsJson, NamedFile, TileObjectJson } from '../tiles/api.ts';

export const CELL_PATH = '/cell/';

export interface OfAccount {
  readonly accountId: string;
}

export interface Attempt extends OfAccount {
  readonly epoch: number;
}

export interface PlaceRequest extends Attempt {
  readonly phase: Phase;
  readonly cell: string;
  /** How long the pause may last, or how long the copy is kept. */
  readonly forMs?: number;
  /** Tables of the other cell, for which ids are to be reserved. */
  readonly tables?: readonly TableId[];
  /** Present in the last steps of `cells revive`, which chooses between copies. */
  readonly isRevival?: true;
}

/** The objects of the tile at a position in its table. */
export interface TileContents {
  readonly table: TableId;
  readonly position: number;
  readonly added: readonly TileObjectJson[];
  readonly deleted: readonly DeletedRowsJson[];
}

export interface BucketKey {
  readonly bucket: string;
  readonly key: string;
}

export interface UserFile extends BucketKey {
  readonly bytes: number;
  readonly etag: string;
  readonly headers: FileHeaders;
  /** Release 0.6.0 does not send it. */
  readonly modifiedMs?: number;
}

export interface UserFiles {
  readonly buckets: readonly string[];
  readonly files: readonly UserFile[];
}

/** All that a cell has of an account, except hot rows. */
export interface AccountImage {
  readonly definition: AccountDefinition;
  readonly tiles: readonly TileContents[];
  /** The tables from which rows have lately been deleted permanently. */
  readonly erased: readonly TableId[];
  /** The account's key in the cell's catalog. Release 0.6.0 does not send it. */
  readonly accountKey?: string;
}

export interface AccountStatus {
  readonly cell: string;
  readonly placement?: Placement | undefined;
  /** The cell that has its tables, if this one is assigned the account and has nothing of it. */
  readonly strandedIn?: string | undefined;
  /** The cell that knows of a later move of the account, if this one believes that it has it. */
  readonly outdatedBy?: string | undefined;
  /** The store that has the buckets of users; absent if the data directory has them. */
  readonly store?: string | undefined;
}

/** What a cell has of an account, for the other cells to compare with what they have. */
export interface AccountClaim extends OfAccount {
  /** Whether it has tables of the account, other than a copy that a move has left or begun. */
  readonly hasTables: boolean;
  readonly placement?: Placement | undefined;
  /** Whether it is erasing rows that were deleted after the account had arrived. */
  readonly isErasing?: boolean;
}

export interface CellLoad {
  /** The accounts that the cell answers with a 503, and why. Release 0.6.0 does not send them. */
  readonly objections?: readonly (readonly [accountId: string, text: string])[];
  readonly members: number;
  /** The used share of the memory store of the member that has answered. */
  readonly memoryShare: number;
  readonly accounts: readonly (OfAccount & {
    readonly tables: number;
    readonly bytes: number;
    readonly placement?: Placement | undefined;
  })[];
}

export interface FileChunk extends Attempt {
  readonly file: NamedFile | UserFile;
  /** Names the chunks that belong together. */
  readonly upload: string;
  readonly offset: number;
  /** Of the whole file, with its last chunk. */
  readonly crc32?: number | undefined;
}

export interface CellApi {
  /** Pairs of a user's access key id and the account. */
  keys(request: object): Promise<readonly (readonly [string, string])[]>;
  claims(request: object): Promise<readonly AccountClaim[]>;
  /** The accounts whose claims have tables. It is all that release 0.6.0 asks for or answers. */
  accounts(request: object): Promise<readonly string[]>;
  load(request: object): Promise<CellLoad>;
  status(request: OfAccount): Promise<AccountStatus>;
  /** Resolves with what a pause would have to wait for, if it is still there after `forMs`. */
  obstacle(request: OfAccount & { readonly forMs: number }): Promise<string | null>;
  /** Resolves with the obstacle instead if the step has to wait. */
  place(request: PlaceRequest): Promise<Placement | string>;
  /** Starts to seal the generations that are older than `before`, by default all, and counts them. */
  seal(
    request: OfAccount & { readonly before?: TileId | undefined },
  ): Promise<{ readonly before: TileId; readonly left: number }>;
  image(request: OfAccount): Promise<AccountImage>;
  completed(request: OfAccount): Promise<CompletedStatements>;
  userFiles(request: OfAccount): Promise<UserFiles>;
  /** The keys of the objects that have arrived. */
  received(request: Attempt): Promise<readonly string[]>;
  /** The result is short if the file has changed or is gone. */
  read(request: OfAccount & Pick<FileChunk, 'file' | 'offset'>): Promise<Uint8Array>;
  write(request: FileChunk, bytes: Uint8Array): Promise<void>;
  /** Leaves exactly these buckets, without those files. */
  tidy(
    request: Attempt & {
      readonly buckets: readonly string[];
      readonly deleted: readonly BucketKey[];
    },
  ): Promise<void>;
  define(request: Attempt & { readonly text: string; readonly isLast: boolean }): Promise<void>;
  fill(
    request: Attempt & { readonly tiles: readonly TileContents[]; readonly purged?: TableId },
  ): Promise<void>;
}

export type CallCell = <Step extends keyof CellApi>(
  step: Step,
  ...request: Parameters<CellApi[Step]>
) => Promise<Awaited<ReturnType<CellApi[Step]>>>;

/** A failure that another attempt would not cure. */
export class CellRefusal extends Error {}

/** The cell does not know the step, because of its release or its flags. */
export class UnknownStep extends CellRefusal {}

/** The cell has none of the sender's secrets. That passes once the credentials files agree again. */
export class SecretRefused extends CellRefusal {}

/** What a server's own 404 says. A proxy that cannot reach the cell for a moment says otherwise. */
const NO_ROUTE = /UnknownOperationException|no such step/;

/** `post` must add the headers of CellSecrets. */
export function cellClient(post: HttpPost, origin: string, newSignal: () => AbortSignal): CallCell {
  return async (step, ...[request, bytes = new Uint8Array(0)]) => {
    const sent = Buffer.concat([Buffer.from(`${JSON.stringify(request)}\n`), bytes]);
    const { status, body } = await post(`${origin}${CELL_PATH}${step}`, sent, newSignal()).catch(
      (cause: Error) => {
        throw new Error(`${origin} does not answer: ${cause.message}`, { cause });
      },
    );
    if (status === 200) return step === 'read' ? body : JSON.parse(`${body}`);
    if (status === 404 && NO_ROUTE.test(`${body}`))
      throw new UnknownStep(`${origin} runs without --cell, or a release that cannot do this`);
    if (status === 403) throw new SecretRefused(`${origin}: ${body}`);
    throw new (status === 400 ? CellRefusal : Error)(`${origin}: ${body}`);
  };
}
