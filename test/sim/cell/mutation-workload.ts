/**
 * Drives the clients of the shared table. They act in bursts, within some milliseconds of each
 * other, because the races between statements, writes and background work have short windows.
 */
import { ColumnEditor } from './column-editor.ts';
import { type EditorAction, SeriesEditor } from './series-editor.ts';
import { SharedTable } from './shared-table.ts';
import type { SimSdk } from './sim-sdk.ts';

const EDITORS = 4;
const BURST_MS_MAX = 60;
const DELETE_TABLE_ONE_IN = 25;

const WEIGHTS: Readonly<Record<EditorAction, number>> = {
  write: 3,
  'add dimension': 1,
  delete: 1,
  'delete and undo': 2,
  undelete: 1,
  'undelete and resend': 4,
  update: 2,
  'update while a dimension is added': 4,
  move: 2,
  import: 2,
  erase: 1,
  check: 3,
};

const ACTIONS = Object.entries(WEIGHTS).flatMap(([action, weight]) =>
  Array.from({ length: weight }, () => action as EditorAction),
);

export class MutationWorkload {
  readonly #table: SharedTable;
  readonly #editors: readonly SeriesEditor[];
  readonly #columns: ColumnEditor;
  #deletingTable: Promise<void> | undefined;

  constructor(sdk: SimSdk, onErased: (host: string) => void) {
    this.#table = new SharedTable(sdk);
    this.#editors = Array.from({ length: EDITORS }, (_, at) => {
      return new SeriesEditor(this.#table, `e${at}`, onErased);
    });
    this.#columns = new ColumnEditor(this.#table);
  }

  get violations(): readonly string[] {
    return this.#table.violations;
  }

  get statements(): number {
    return this.#table.statements;
  }

  moveTo(sdk: SimSdk): void {
    this.#table.moveTo(sdk);
  }

  begin(): Promise<void> {
    return this.#table.begin();
  }

  /** Lets most of the clients act at nearly the same time. */
  async burst(): Promise<void> {
    const { sdk } = this.#table;
    const { random } = sdk;
    const acts = this.#editors
      .filter(() => random.integer(4) > 0)
      .map((editor) => () => editor.act(ACTIONS[random.integer(ACTIONS.length)]!));
    if (random.integer(2) === 0) acts.push(() => this.#columns.act());
    if (random.integer(DELETE_TABLE_ONE_IN) === 0) acts.push(() => this.#deleteTable());
    await Promise.all(acts.map((act) => sdk.sleep(random.integer(BURST_MS_MAX)).then(act)));
  }

  #deleteTable(): Promise<void> {
    this.#deletingTable ??= this.#table.deleteAndRestore().finally(() => {
      this.#deletingTable = undefined;
    });
    return this.#deletingTable;
  }

  /** Resolves when all clients have finished what they are doing. */
  async settled(): Promise<void> {
    await this.#table.sdk.sleep(BURST_MS_MAX);
    const clients = [...this.#editors, this.#columns];
    await Promise.all([...clients.map((client) => client.settled()), this.#deletingTable]);
  }

  async check(): Promise<void> {
    for (const editor of this.#editors) await editor.check({ isComplete: true });
    await this.#columns.check();
  }
}
