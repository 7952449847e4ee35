/**
 * Some time after healing every claim belongs to an actor that is active or activating, the claims of dead processes were swept, and every
 * logged step has ended.
 */
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { incarnationOf, localKey } from '../../shared/event-keys.js';
import { PLACEMENT_TYPES, PlacementTracker } from '../../shared/placements.js';
import { endsProcess, isSameProcess } from '../../shared/processes.js';
import { TimeSinceHeal } from '../../shared/time-since-heal.js';
import { Truth, TRUTH_TYPES } from '../../shared/truth.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type CountingInvariant } from '../../../src/core/invariant.js';

interface Claim {
  readonly actor: string;
  readonly token: number;
  readonly event: TraceEvent;
  /** Stopped code of the actor still runs, and the claim is released after it. */
  codeRuns: boolean;
  /** The node has given up waiting for some code before, whose end is no signal for the release. */
  overran?: true;
  /**
   * When and why its activation ended. `why` completes "the claim of an actor that ...". `mustRelease`: the node itself must release the
   * claim.
   */
  ended: { readonly at: Micros; readonly event: number; readonly why: string; readonly mustRelease: boolean } | undefined;
}

/** Enough time to release a claim with many retries, to sweep, and to repeat a step of an agent. */
const CLEAN_UP_MICROS_MAX: Micros = 120_000_000;

export const noLeak: CountingInvariant<EventBody> = {
  id: 'no-leak',
  statement:
    'Nothing is left behind: some time after healing no claim belongs to an ended actor or a dead node, and no logged step is pending.',
  kind: 'eventually',
  eventTypes: [
    ...PLACEMENT_TYPES,
    'claim.release-void',
    'claim.release-fail',
    'node.sweep',
    'activate.fail',
    'activate.drop',
    'invoke.code-end',
    'invoke.overrun',
    'deactivate.start',
    'deactivate.done',
    'wal.append',
    'wal.replay',
    'wal.end',
    'audit.actor',
    'primary.view',
    'primary.stepdown',
    ...TRUTH_TYPES,
  ],
  start() {
    const placements = new PlacementTracker();
    /** The newest claim of each actor. */
    const claims = new Map<string, Claim>();
    /** Pending steps, by incarnation and id. */
    const steps = new Map<string, { readonly key: string; readonly event: TraceEvent }>();
    const sinceHeal = new TimeSinceHeal();
    /** Actors that are stopped for a migration. Either the source or the target holds their claim then. */
    const moving = new Set<string>();
    const truth = new Truth();
    /** The process of the primary. A cluster that has permanently lost its majority has none, so the claims of its dead nodes stay. */
    let primary: string | undefined;
    /** Since when the cluster has had one. */
    let primaryMicros: Micros = 0;
    let hasMembers = false;
    const end = (event: TraceEvent, actor: string, why: string, mustRelease: boolean): undefined => {
      const claim = claims.get(actor);
      if (claim !== undefined && isSameProcess(claim.event, event)) claim.ended ??= { at: event.at, event: event.index, why, mustRelease };
    };
    /**
     * A claim that ended earlier and is not released. A node releases claims in the order in which they ended, so it has forgotten this
     * one.
     */
    const skippedBefore = (event: TraceEvent, at: Micros): Claim | undefined =>
      [...claims.values()].find(
        ({ event: granted, ended }) => ended?.mustRelease === true && ended.at < at && isSameProcess(granted, event),
      );
    const isOverdue = (at: Micros): boolean => sinceHeal.untilEnd(at) >= CLEAN_UP_MICROS_MAX;
    return {
      comparisons: 0,
      observe(event): ViolationDetails | undefined {
        sinceHeal.observe(event);
        truth.observe(event);
        const body = bodyOf(event);
        // Only this event certainly belongs to the newest claim. A void release may be of an earlier one.
        const released = body.type === 'claim.release' ? claims.get(body.actor) : undefined;
        const ended = body.type === 'claim.release' && released?.token === body.token ? released.ended : undefined;
        const skipped = ended === undefined ? undefined : skippedBefore(event, ended.at);
        if (ended !== undefined) this.comparisons++;
        const change = placements.observe(event);
        if (change?.grant !== undefined) {
          const { actor, grant } = change;
          if ((claims.get(actor)?.token ?? 0) <= grant.token) {
            // The target of a move reports its claim when it activates the actor.
            if (body.type === 'claim.commit') claims.set(actor, { actor, token: grant.token, event, codeRuns: false, ended: undefined });
            else claims.delete(actor);
          }
        }
        if (change?.removal !== undefined && claims.get(change.actor)?.token === change.removal.token) claims.delete(change.actor);
        if (body.type === 'primary.view') {
          if (primary === undefined) primaryMicros = event.at;
          primary = incarnationOf(event);
          hasMembers = true;
        }
        if ((body.type === 'primary.stepdown' || endsProcess(event)) && primary === incarnationOf(event)) primary = undefined;
        if (endsProcess(event)) {
          for (const claim of claims.values()) {
            if (isSameProcess(claim.event, event))
              claim.ended ??= { at: event.at, event: event.index, why: 'died with its node', mustRelease: false };
          }
          for (const [key, step] of steps) if (isSameProcess(step.event, event)) steps.delete(key);
          return undefined;
        }
        switch (body.type) {
          case 'claim.release':
          case 'claim.release-void':
          case 'claim.release-fail':
          case 'node.sweep':
            if (body.type !== 'claim.release') claims.delete(body.actor);
            return skipped === undefined
              ? undefined
              : violationAt(
                  event,
                  `${event.node} releases the claim of ${skipped.actor}, which ${skipped.ended?.why}, before the claim of ${body.actor}`,
                  `it releases the claim of ${body.actor} first`,
                  undefined,
                  [skipped.event.index, skipped.ended?.event],
                );
          case 'audit.actor':
            // A sweep whose response was lost has no event.
            if (body.placement === null && claims.get(body.actor)?.ended !== undefined) claims.delete(body.actor);
            return undefined;
          case 'deactivate.start':
            if (body.reason === 'migration') moving.add(localKey(event, body.actor));
            else moving.delete(localKey(event, body.actor));
            return undefined;
          case 'activate.fail':
            return end(event, body.actor, `could not be activated (${body.code})`, true);
          case 'activate.drop':
            end(event, body.actor, `was dropped (${body.reason})`, body.reason !== 'lease-lost' && body.codeRuns !== true);
            if (body.reason !== 'lease-lost' && body.codeRuns === true) Object.assign(claims.get(body.actor) ?? {}, { codeRuns: true });
            return undefined;
          case 'invoke.code-end':
          case 'invoke.overrun': {
            const claim = claims.get(body.actor);
            if (claim?.token !== body.token) return undefined;
            if (!claim.codeRuns && body.type === 'invoke.overrun') claim.overran = true;
            if (!claim.codeRuns || claim.overran === true) return undefined;
            claim.codeRuns = false;
            claim.ended = { at: event.at, event: event.index, why: 'was dropped, and whose code has ended', mustRelease: true };
            return undefined;
          }
          case 'deactivate.done':
            return end(event, body.actor, 'was deactivated', !moving.has(localKey(event, body.actor)));
          case 'wal.append':
          case 'wal.replay':
            steps.set(localKey(event, body.id), { key: body.key, event });
            return undefined;
          case 'wal.end':
            steps.delete(localKey(event, body.id));
            return undefined;
          default:
            return undefined;
        }
      },
      finish(): ViolationDetails | 'unknown' | undefined {
        if (!sinceHeal.ended) return 'unknown';
        this.comparisons += claims.size + steps.size;
        for (const { actor, token, event, ended } of claims.values()) {
          if (ended === undefined || !isOverdue(ended.at)) continue;
          const needsPrimary = hasMembers && truth.stateOf(event.node) === 'down';
          if (needsPrimary && (primary === undefined || !isOverdue(primaryMicros))) continue;
          return violationAt(
            event,
            `the claim of ${actor} (token ${token}), which ${ended.why} at ${ended.at} us, is released or swept`,
            `${event.node} still holds it`,
            undefined,
            [ended.event],
          );
        }
        for (const { key, event } of steps.values()) {
          if (isOverdue(event.at)) return violationAt(event, `step ${key} in the log of ${event.node} ends`, 'it is still pending');
        }
        return undefined;
      },
    };
  },
};
