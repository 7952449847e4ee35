/** The database applies the commit and the answer is lost, so the program cannot know that it took effect. */
import { databaseErrorCode } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { hits, parameters, rate, servers } from '../parameters.js';

export const commitUnknownApplied = judging('database', {
  id: 'database/commit-unknown-applied',
  summary: 'Commits take effect, but their result is reported as unknown (1021)',
  needs: ['database'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 900) }),
  judge: (event, params, random) =>
    event.operation === 'commit' && !event.readOnly && hits(event, params, random)
      ? { kind: 'fail', code: databaseErrorCode.commitUnknownResult, applied: true }
      : undefined,
});
