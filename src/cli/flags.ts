/** The types of command flags as parsed by commander, which also validates choices. */
import type { ClockFormat, FileKind, TimeFormat } from '../import/api.ts';

/** How rows are printed. */
export const ROW_FORMATS = ['table', 'csv', 'tsv', 'json', 'jsonl', 'markdown'] as const;
export type RowFormat = (typeof ROW_FORMATS)[number];
/** The formats of the SQL shell. `tessera query` also writes Parquet. */
export const SHELL_FORMATS = [...ROW_FORMATS, 'xlsx'] as const;
export type ShellFormat = (typeof SHELL_FORMATS)[number];

export interface EndpointFlags {
  readonly endpoint?: string;
  /** Undefined means the default data directory. */
  readonly data?: string | undefined;
}

export interface ShellFlags extends EndpointFlags {
  readonly format?: ShellFormat;
}

export interface QueryFlags extends EndpointFlags {
  readonly format?: ShellFormat | 'parquet';
}

export interface CompareFlags extends EndpointFlags {
  readonly source: string;
  readonly port: string;
}

export interface DemoFlags extends EndpointFlags {
  readonly hours: string;
  readonly live?: boolean;
}

export interface UserFlags extends EndpointFlags {
  readonly json?: boolean;
  readonly policy?: string;
}

export interface BackupFlags {
  readonly backupEndpoint?: string;
  readonly json?: boolean;
}

export interface CreateBackupFlags extends BackupFlags {
  readonly data?: string;
  /** One of the flags of a member, which say where its cluster is. */
  readonly nats?: string;
}

export interface RestoreFlags extends BackupFlags, EndpointFlags {
  readonly at?: string;
  readonly into?: string;
  readonly intoCluster?: boolean;
  readonly timeline?: string;
  readonly chain?: string;
  readonly acceptLoss?: boolean;
  readonly table?: string;
  readonly database?: string;
  readonly account?: string;
  readonly as?: string;
}

export interface ClusterDevFlags {
  readonly data: string;
  readonly port: string;
  readonly roles?: boolean;
}

export interface AddShardsFlags extends EndpointFlags {
  readonly total: string;
}

export interface InspectFlags {
  readonly json?: boolean;
}

export interface InspectLogFlags extends InspectFlags {
  readonly log?: string;
  readonly entries: string;
  readonly from?: string;
}

export interface InspectTileFlags extends InspectFlags {
  readonly table?: string;
  readonly tile?: string;
}

export interface InspectObjectsFlags extends InspectFlags {
  readonly verify?: boolean;
}

export interface InspectCatalogFlags extends InspectFlags {
  readonly database?: string;
  readonly table?: string;
}

export interface ImportFlags extends EndpointFlags {
  readonly database?: string;
  readonly table?: string;
  readonly create?: boolean;
  readonly key?: string;
  readonly appendOnly?: boolean;
  readonly futureWindow?: string;
  readonly dryRun?: boolean;
  readonly s3Endpoint?: string;
  readonly format?: FileKind;
  readonly encoding?: string;
  readonly separator?: string;
  readonly columns?: string;
  readonly headerLine?: string;
  readonly rowLines?: string;
  readonly shortRows?: boolean;
  readonly unpivot?: boolean;
  readonly decimal?: '.' | ',';
  readonly time?: string;
  readonly timeFormat?: TimeFormat;
  readonly timeOfDayFormat?: ClockFormat;
  readonly timezone?: string;
  readonly timezoneColumn?: string;
  readonly repeatedHour?: 'first' | 'second';
  readonly missing?: string;
  readonly notMissing?: string;
  readonly dimensions?: string;
  readonly measures?: string;
  readonly skip?: string;
  readonly measureName?: string;
  readonly mapping?: string;
  readonly saveMapping?: string;
  readonly recordVersion?: string;
  readonly replace?: boolean;
  readonly replaceImport?: string;
  readonly asNew?: boolean;
  readonly undo?: string;
  readonly fileDimension?: string;
  readonly connections: string;
  readonly progress?: string;
  readonly rejected?: string;
}

/** Arrow can be exported, but not imported. */
export type ExportKind = FileKind | 'arrow';

export interface ExportFlags extends EndpointFlags {
  readonly database?: string;
  readonly table?: string;
  readonly to: string;
  readonly format: ExportKind;
  readonly gzip?: boolean;
  readonly from?: string;
  readonly until?: string;
  readonly connections: string;
}

export interface RulesFlags extends EndpointFlags {
  readonly database: string;
  readonly table: string;
  readonly interval: string;
  readonly notify?: string;
  readonly create?: boolean;
  readonly replace?: boolean;
  readonly prune?: boolean;
  readonly dryRun?: boolean;
}

export interface HistoryFlags extends EndpointFlags {
  readonly source: string;
  readonly database: string;
  readonly table: string;
  readonly from?: string;
  readonly until?: string;
  readonly match?: string;
  readonly header?: readonly string[];
  readonly progress?: string;
  readonly report?: string;
}

export interface TimestreamFlags extends EndpointFlags {
  readonly source: string;
  readonly only?: string;
  readonly from?: string;
  readonly work: string;
  readonly report?: string;
  readonly staging?: string;
  readonly s3Endpoint?: string;
  readonly users?: boolean;
  readonly conflicts?: 'keep' | 'replace';
  readonly dryRun?: boolean;
  readonly cutOver?: boolean;
  readonly connections: string;
}
