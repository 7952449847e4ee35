/** Files that only run on the former architecture must not be started there. */
import { judging } from '../../src/core/fault.js';
import { LASTING_EPISODE, oneOf, parameters, servers } from '../parameters.js';

export const teleportArchMismatch = judging('sandbox', {
  id: 'sandbox/teleport-arch-mismatch',
  summary: 'Nodes move to machines of another architecture',
  needs: ['sandbox'],
  effects: ['other-settings'],
  core: false,
  ...parameters({ nodes: servers(), architecture: oneOf('arm64', 'riscv64') }, LASTING_EPISODE),
  judge: ({ operation, node }, params) =>
    operation === 'host' && params.nodes.includes(node) ? { kind: 'replace', architecture: params.architecture } : undefined,
});
