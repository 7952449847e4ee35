/** A tool of an MCP server reports a failure, and may have done part of its work. Models and plain HTTP services are not affected. */
import { judging } from '../../src/core/fault.js';
import { callers, hits, LONG_EPISODE, parameters, rate } from '../parameters.js';

export const toolFail = judging('service', {
  id: 'service/tool-fail',
  summary: 'The service named "tools" reports a failure',
  needs: ['service'],
  effects: ['service-error'],
  core: false,
  ...parameters({ nodes: callers(), rate: rate(100, 1000) }, LONG_EPISODE),
  judge(event, params, random) {
    if (event.service !== 'tools' || !hits(event, params, random)) return undefined;
    return { kind: 'status', status: 500, headers: { 'x-tool-error': 'failed' }, acted: random.chance(1, 2) };
  },
});
