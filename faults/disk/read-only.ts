/**
 * The file system becomes read-only after an error, as ext4 does. Reads work. Every change fails with EROFS, and so does opening a file for
 * writing.
 */
import type { DiskEvent, DiskOperation } from '../../src/core/seams.js';
import { judging } from '../../src/core/fault.js';
import { LONG_EPISODE, parameters, servers } from '../parameters.js';

const CHANGES: ReadonlySet<DiskOperation> = new Set<DiskOperation>(['write', 'truncate', 'rename', 'remove', 'make-directory']);

const changes = ({ operation, mode = 'read' }: DiskEvent): boolean => CHANGES.has(operation) || (operation === 'open' && mode !== 'read');

export const readOnly = judging('disk', {
  id: 'disk/read-only',
  summary: 'Disks become read-only (EROFS)',
  needs: ['disk'],
  effects: ['io-error'],
  core: true,
  ...parameters({ nodes: servers() }, LONG_EPISODE),
  judge: (event, params) => (changes(event) && params.nodes.includes(event.node) ? { kind: 'fail', code: 'EROFS' } : undefined),
});
