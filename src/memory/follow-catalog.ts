/**
 * Keeps the memory store's generations in sync with the tile index: it opens the generations that
 * tiles have, and drops those that they no longer have. This happens synchronously with each
 * catalog change, so code that reads both within one tick sees them consistent.
 */
import type { Catalog } from '../catalog/api.ts';
import { generationsOf, shardOf } from '../tiles/api.ts';
import type { MemoryStore } from './contract.ts';

/**
 * Opens all generations in the catalog. Call it before recovery, which skips entries of generations
 * that are not open.
 */
export function openGenerations(memory: MemoryStore, { state }: Catalog): void {
  for (const table of state.tables.keys()) {
    for (const tile of state.tiles.resident(table)) {
      const shard = shardOf(tile.id, state);
      for (const generation of generationsOf(tile)) memory.openGeneration(generation, table, shard);
      for (const generation of tile.frozen) void memory.freeze(generation);
    }
  }
}

/** Applies later changes of the catalog. Returns a function that unsubscribes. */
export function followCatalog(memory: MemoryStore, catalog: Catalog): () => void {
  return catalog.onChange((change) => {
    if (!('tiles' in change)) return;
    const { opened, frozen, dropped } = change.tiles;
    for (const { generation, tile, table } of opened) {
      memory.openGeneration(generation, table, shardOf(tile, catalog.state));
    }
    // Freezing only needs to start here; a caller that needs the writes drained awaits freeze()
    // itself.
    for (const generation of frozen) void memory.freeze(generation);
    for (const generation of dropped) memory.drop(generation);
  });
}
