/** The next command has to wait for the compiler again. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const wasmCacheEvict = judging('sandbox', {
  id: 'sandbox/wasm-cache-evict',
  summary: 'Compiled WebAssembly programs are forgotten',
  needs: ['sandbox'],
  effects: ['delay'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'start' && event.isWasm === true && hits(event, params, random) ? { kind: 'evict' } : undefined,
});
