/** Makes generated requests with `KelpieClient`. Each attempt is an operation of the history, so it must also succeed in time. */
import { type Answer, COMMANDS, isFields, named, PROFILES, type Request, textOf } from '../../../invariants/clients/requests/request.js';
import type { TraceValue } from '../../../src/core/ports.js';
import { type AgentResult, AgentService } from '../../../src/kelpie/agents/agent-service.js';
import type { AgentSpec } from '../../../src/kelpie/agents/agent-state.js';
import type { KelpieClient } from '../../../src/kelpie/calls/client.js';
import { sandboxRef } from '../../../src/kelpie/sandboxes/commands.js';
import { actorRef } from '../../../src/kelpie/values/ids.js';
import type { ClientContext } from '../builders/kelpie-system.js';
import { LONG_DEADLINE_MICROS, type Outcome } from '../workloads/history.js';
import type { Attempt } from './request-client.js';

/** These say the same however often the request is repeated. */
const FINAL_CODES: readonly string[] = ['not-found', 'already-exists', 'idempotency-mismatch', 'invalid-argument', 'too-large'];

const deadlineMicros = LONG_DEADLINE_MICROS;

function send(client: KelpieClient, agents: AgentService, request: Request): Promise<AgentResult<unknown>> {
  const { target, key } = request;
  const options = { key, deadlineMicros };
  const once = { requestId: key, deadlineMicros };
  switch (request.action) {
    case 'create':
    case 'update':
      return agents[request.action](target, named(PROFILES, request.profile)[0] as AgentSpec, options);
    case 'delete':
      return agents.delete(target, options);
    case 'get':
      return agents.get(target, { deadlineMicros });
    case 'send':
      return agents.send(target, textOf(request.text), options);
    case 'read':
      return agents.message(target, request, { turnsAfter: request.turnsAfter, deadlineMicros });
    case 'list':
      return agents.list({ after: request.after, limit: request.limit }, { deadlineMicros });
    case 'run':
      return client.invoke(sandboxRef(target), 'run', named(COMMANDS, request.command), once);
    case 'suspend':
    case 'erase':
      return client.invoke(sandboxRef(target), request.action === 'erase' ? 'delete' : 'suspend', null, once);
    case 'add':
      return client.invoke(actorRef('counter', target), 'add', request.amount, once);
    case 'load':
      throw new RangeError('these nodes have no HTTP API, so they have no open requests');
  }
}

export function clientAttempt({ client, history, platform }: ClientContext): Attempt {
  const agents = new AgentService(client, platform.clock);
  return async (request) => {
    let answer: Answer | undefined;
    const args = { target: request.target, key: request.key };
    const entry = {
      op: history.nextName(),
      kind: request.action,
      args,
      // A call that two nodes have died of is rejected for a while, and `alarms-match-troubles` judges that.
      refusals: [...FINAL_CODES, 'in-progress', 'actor-error'],
      answer: () => undefined,
    };
    await history.record(entry, async (): Promise<Outcome<null>> => {
      const outcome = await send(client, agents, request);
      if (outcome.kind !== 'ok') {
        const { code, unsure } = outcome.error;
        if (FINAL_CODES.includes(code) || (code === 'actor-error' && !unsure)) answer = { refused: code };
        return outcome;
      }
      const result = outcome.result as TraceValue; // the runtime answers with JSON
      if (!isFields(result) || result['status'] !== 'accepted') answer = { result };
      return { kind: 'ok', result: null };
    });
    return answer;
  };
}
