/** The module is damaged, or the compiler has no memory left. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const wasmCompileFail = judging('sandbox', {
  id: 'sandbox/wasm-compile-fail',
  summary: 'WebAssembly programs cannot be compiled',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(500, 1000) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'compile' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
