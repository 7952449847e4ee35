/** PGlite's binary with all edits and the write barrier. To make it takes a third of a server's start, so it is kept on disk. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Build, cacheOf } from '../binary/builds.js';
import { type Addresses, editPostgres } from '../binary/edits.js';
import { WasmModule } from '../binary/wasm-module.js';
import { MARK_SHIFT, OVERHANG_BYTES, withWriteBarrier } from '../binary/write-barrier.js';
import { cachedData } from '../../schema/data-cache.js';
import { LAYOUT } from './memory.js';

export async function editedBinary(build: Build): Promise<{ readonly code: Uint8Array; readonly addresses: Addresses }> {
  const inputs = [build.version, String(editPostgres), String(withWriteBarrier), String([LAYOUT.dirtyMap, MARK_SHIFT, OVERHANG_BYTES])];
  const tree = await cachedData(cacheOf(build), inputs, async () => {
    const binary = new WasmModule(readFileSync(join(build.directory, 'pglite.wasm')));
    const addresses = Buffer.from(JSON.stringify(editPostgres(binary)));
    return new Map(Object.entries({ addresses, code: binary.encode((body) => withWriteBarrier(body, LAYOUT.dirtyMap)) }));
  });
  return { code: tree.get('code') as Uint8Array, addresses: JSON.parse(new TextDecoder().decode(tree.get('addresses'))) as Addresses };
}
