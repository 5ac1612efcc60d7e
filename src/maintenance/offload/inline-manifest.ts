/** Makes the tiles of a manifest resident again, so that they can be changed. */
import type { Catalog } from '../../catalog/api.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import type { Manifest } from '../../tiles/api.ts';

export interface InliningDeps {
  readonly catalog: Pick<Catalog, 'state' | 'catchUp' | 'commit'>;
  readonly magnetic: Pick<MagneticStore, 'readManifest'>;
}

/**
 * Resolves when the index no longer has the manifest, whichever process has replaced it. Throws
 * ServiceError if it cannot be read.
 */
export async function inlineManifest(
  { catalog, magnetic }: InliningDeps,
  manifest: Manifest,
): Promise<void> {
  const { key } = manifest;
  const isNeeded = async (): Promise<boolean> => {
    await catalog.catchUp();
    return catalog.state.tiles.manifests.has(key);
  };
  const contents = await magnetic.readManifest(manifest, isNeeded);
  if (contents === undefined) return;
  // Nothing depends on an unknown outcome: the rows are the same either way.
  await catalog.commit(
    ({ tiles }) =>
      tiles.manifests.has(key) ? { kind: 'manifest-inlined', key, contents } : undefined,
    { leavesUnknown: true },
  );
}
