/** The program loops for ever after its work. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const wasmExecTimeout = judging('sandbox', {
  id: 'sandbox/wasm-exec-timeout',
  summary: 'WebAssembly programs do not end',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'run' && event.isWasm === true && hits(event, params, random) ? { kind: 'hang' } : undefined,
});
