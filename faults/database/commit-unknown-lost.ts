/** The commit is lost on its way to the database, and the program cannot know that it had no effect. */
import { databaseErrorCode } from '../../src/core/ports.js';
import { judging } from '../../src/core/fault.js';
import { hits, parameters, rate, servers } from '../parameters.js';

export const commitUnknownLost = judging('database', {
  id: 'database/commit-unknown-lost',
  summary: 'Commits have no effect, and their result is reported as unknown (1021)',
  needs: ['database'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: servers(), rate: rate(50, 900) }),
  judge: (event, params, random) =>
    event.operation === 'commit' && !event.readOnly && hits(event, params, random)
      ? { kind: 'fail', code: databaseErrorCode.commitUnknownResult, applied: false }
      : undefined,
});
