/** The program stops halfway, with the exit code of an aborted process. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LASTING_EPISODE, parameters, rate } from '../parameters.js';

export const wasmExecFail = judging('sandbox', {
  id: 'sandbox/wasm-exec-fail',
  summary: 'WebAssembly programs trap',
  needs: ['sandbox'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 700) }, LASTING_EPISODE),
  judge: (event, params, random) =>
    event.operation === 'run' && event.isWasm === true && hits(event, params, random) ? { kind: 'fail' } : undefined,
});
