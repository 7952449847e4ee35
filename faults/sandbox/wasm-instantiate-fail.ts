/** There is no memory for the instance. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const wasmInstantiateFail = judging('sandbox', {
  id: 'sandbox/wasm-instantiate-fail',
  summary: 'WebAssembly programs cannot be instantiated',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) => (event.operation === 'instantiate' && hits(event, params, random) ? { kind: 'fail' } : undefined),
});
