/** Files that were made with one version of the programs must not meet another one. */
import { judging } from '../../src/core/fault.js';
import { LASTING_EPISODE, oneOf, parameters, servers } from '../parameters.js';

export const teleportImageMismatch = judging('sandbox', {
  id: 'sandbox/teleport-image-mismatch',
  summary: 'Nodes have another version of the image',
  needs: ['sandbox'],
  effects: ['other-settings'],
  core: false,
  ...parameters({ nodes: servers(), imageVersion: oneOf('1.5.0', '2.0.0') }, LASTING_EPISODE),
  judge: ({ operation, node }, params) =>
    operation === 'host' && params.nodes.includes(node) ? { kind: 'replace', imageVersion: params.imageVersion } : undefined,
});
