/**
 * Public interface of the cells module. A cell is a complete, independent deployment. Each account
 * is served by one cell, whose address clients obtain through endpoint discovery.
 */
export { type CellDirectory, MappedCells, singleCell } from './cell-directory.ts';
export { type CellsJson, InvalidCells, parseCells } from './cells-file.ts';
export { addressFor, type DiscoveryRequest } from './discovery.ts';
