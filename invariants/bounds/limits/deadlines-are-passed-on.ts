/**
 * Nodes share no clock, so each message carries the time that is left. A deadline thus moves by the time that the messages of a call
 * travel, and by no more. In an undisturbed cluster the network bounds that time; under faults it is measured.
 */
import { bodyOf } from '../../../src/kelpie/events/kelpie-events.js';
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { withoutIdsOfNodes } from '../../shared/ids-of-nodes.js';
import type { AnyBody } from '../../clients/programs/program-events.js';
import { withMargin } from '../../shared/margin.js';
import { DRIFT_ONE_IN } from '../../shared/node-settings.js';
import { KNOB_MAXIMA } from '../../shared/knob-maxima.js';
import { type CountingChecker, type Invariant, violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import { JoinedChecker } from '../../shared/joined-checker.js';
import { TRUTH_TYPES } from '../../shared/truth.js';
import { whileUndisturbed } from '../../shared/undisturbed.js';

/** A sender that does not know the incarnation of the receiver learns it and sends again. */
const MESSAGES_PER_DELIVERY = 3;

interface Request {
  /** Calls with this id, and runs that its actor has begun itself. Several of them have several deadlines, so they are not judged. */
  calls: number;
  timedOut?: TraceEvent;
}

const late = (event: TraceEvent, request: string, timedOut: TraceEvent, boundMicros: Micros): ViolationDetails | undefined =>
  event.at - timedOut.at <= withMargin(boundMicros)
    ? undefined
    : violationAt(
        event,
        `the work on ${request} ends at most ${boundMicros} us after the deadline of its client`,
        `${event.node} ${event.body.type === 'invoke.start' ? 'starts' : 'commits'} it ${event.at - timedOut.at} us after the deadline`,
        undefined,
        [timedOut.index],
      );

function withinTravel(boundMicros: Micros): CountingChecker {
  const requests = new Map<string, Request>();
  return {
    comparisons: 0,
    observe(event) {
      const body = bodyOf(event);
      if (!('request' in body) || typeof body.request !== 'string') return undefined;
      const request = requests.getOrInsertComputed(body.request, (): Request => ({ calls: 0 }));
      if (body.type === 'client.invoke' || body.type === 'operation.resume') request.calls += 1;
      if (body.type === 'client.answer' && body.code === 'timeout') request.timedOut = event;
      const { calls, timedOut } = request;
      const isWork = body.type === 'invoke.start' || body.type === 'commit.start';
      if (isWork && calls === 1) this.comparisons++;
      return isWork && calls === 1 && timedOut !== undefined ? late(event, body.request, timedOut, boundMicros) : undefined;
    },
  };
}

interface Journey extends Request {
  readonly begunMicros: Micros;
  /** When it was first sent to each node. */
  readonly sent: Map<string, Micros>;
  /** The longest time that its messages can have taken together. */
  travelMicros: Micros;
}

/** A node looks at its clock before it starts a call, so not even a pause excuses a late start. */
function withinMeasuredTravel(): CountingChecker {
  const journeys = new Map<string, Journey>();
  return {
    comparisons: 0,
    observe(event) {
      const body = bodyOf(event);
      if (!('request' in body) || typeof body.request !== 'string') return undefined;
      if (body.type === 'client.invoke')
        journeys.getOrInsertComputed(
          body.request,
          (): Journey => ({ calls: 0, begunMicros: event.at, sent: new Map(), travelMicros: 0 }),
        ).calls += 1;
      const journey = journeys.get(body.request);
      if (journey === undefined) return undefined;
      if (body.type === 'operation.resume') journey.calls += 1;
      if (body.type === 'client.attempt' || body.type === 'forward') journey.sent.getOrInsertComputed(body.to, () => event.at);
      if (body.type === 'request.accept') journey.travelMicros += event.at - (journey.sent.get(event.node) ?? journey.begunMicros);
      if (body.type === 'client.answer' && body.code === 'timeout') journey.timedOut = event;
      const { calls, timedOut, travelMicros, begunMicros } = journey;
      if (body.type === 'invoke.start' && calls === 1) this.comparisons++;
      if (body.type !== 'invoke.start' || calls !== 1 || timedOut === undefined) return undefined;
      return late(event, body.request, timedOut, travelMicros + Math.ceil((timedOut.at - begunMicros) / DRIFT_ONE_IN));
    },
  };
}

export const deadlinesArePassedOn: Invariant<AnyBody> = withoutIdsOfNodes({
  id: 'deadlines-are-passed-on',
  statement:
    'No node starts a call after its deadline plus the travel time of its messages, unless it has had an effect. In an undisturbed cluster, none commits it either.',
  kind: 'always',
  eventTypes: [
    ...TRUTH_TYPES,
    'client.invoke',
    'client.attempt',
    'client.answer',
    'forward',
    'request.accept',
    'operation.resume',
    'invoke.start',
    'commit.start',
  ],
  start(knobs = {}, messageMicros) {
    const { hops = KNOB_MAXIMA.hops } = knobs;
    const undisturbed = whileUndisturbed(knobs, messageMicros, (_, micros) => withinTravel((hops + 1) * MESSAGES_PER_DELIVERY * micros));
    const always = withinMeasuredTravel();
    return new JoinedChecker([undisturbed, always], (event) => undisturbed.observe(event) ?? always.observe(event));
  },
});
