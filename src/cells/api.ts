/**
 * Public interface of the cells module. A cell is a complete, independent deployment. Each account
 * is served by one cell, whose address clients obtain through endpoint discovery.
 */

export {
  type CallCell,
  CELL_PATH,
  type CellApi,
  type CellLoad,
  CellRefusal,
  cellClient,
} from './cell-api.ts';
export { type Cell, CellDirectory, singleCell } from './cell-directory.ts';
export { CellSecrets } from './cell-secrets.ts';
export { type CellsJson, InvalidCells, parseCells } from './cells-file.ts';
export { addressFor, type DiscoveryRequest } from './discovery.ts';
export { mismatchedAddresses } from './mismatched-addresses.ts';
export { AccountMove } from './move/account-move.ts';
export { cellService } from './move/cell-service.ts';
export { startMoveUpkeep } from './move/move-upkeep.ts';
export { hasOpenWrites, type WritesQuestion } from './move/open-writes.ts';
export { UserKeys } from './user-keys.ts';
