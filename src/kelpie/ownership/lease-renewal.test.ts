import { describe, expect, test } from 'vitest';
import type { Micros } from '../../core/ports.js';
import { kelpieConfig } from '../settings/config.js';
import { Deadlines } from '../primitives/deadlines.js';
import { Emitter } from '../emitter.js';
import { lab, labActor } from '../fixtures/lab.js';
import { ActorKeys } from '../storage/keys.js';
import { HeldLeases } from './lease-renewal.js';
import { ACTORS_PER_TRANSACTION_MAX } from '../settings/limits.js';
import type { NodeHooks, Runtime } from '../runtime.js';
import { SECOND } from '../../core/time.js';
import { REAL_CAPACITIES } from '../settings/capacities.js';
import type { HeldClaim } from './held-claim.js';

/** How long a node serves after a renewal that takes no time. */
const TERM_MICROS: Micros = 25 * SECOND;

interface Fixture {
  readonly leases: HeldLeases;
  readonly sleep: (micros: Micros) => Promise<void>;
  /** Grants a lease for this actor with this time left. */
  readonly grant: (id: string, leftMicros: Micros) => void;
}

interface Shown {
  /** Each renewal with its time since the start and the actors whose leases it renews. */
  readonly renewals: readonly (readonly [at: Micros, actors: string])[];
  readonly ended: readonly string[];
}

/**
 * Renewals and ends of the leases of a node while the script runs. Leases are renewed every ten seconds, in transactions of length
 * `renewalTakes`.
 */
async function leasesShow(script: (context: Fixture) => Promise<void>, renewalTakes: Micros = 0): Promise<Shown> {
  const renewals: [Micros, string][] = [];
  const ended: string[] = [];
  await lab({
    nodes: 1,
    script: async ({ platform, sleep }) => {
      const { clock } = platform;
      const begun = clock.monotonicMicros();
      const renew: NodeHooks['renew'] = async (_, claims) => {
        const startMicros = clock.monotonicMicros();
        renewals.push([startMicros - begun, claims.map(({ actor }) => actor.id).join(' ')]);
        await sleep(renewalTakes);
        for (const claim of claims) claim.untilMicros = startMicros + TERM_MICROS;
        return claims.map(() => ({ kind: 'renewed' }));
      };
      const runtime = {
        platform,
        config: kelpieConfig(),
        capacities: REAL_CAPACITIES,
        hooks: { renew },
        deadlines: new Deadlines(clock),
        emitter: new Emitter(platform.tracer),
      };
      const leases = new HeldLeases(runtime as unknown as Runtime);
      const grant = (id: string, leftMicros: Micros): void => {
        const actor = labActor(id);
        const untilMicros = clock.monotonicMicros() + leftMicros;
        const held: HeldClaim = { actor, keys: new ActorKeys(actor.key), claim: 'c', token: 1, placement: new Uint8Array(0), untilMicros };
        leases.add(held, (why) => ended.push(`${id} ${why}`));
      };
      await script({ leases, sleep, grant });
      leases.close();
    },
  });
  return { renewals, ended };
}

describe('a lease', () => {
  test('with its full time left is renewed after the usual interval', async () => {
    const { renewals, ended } = await leasesShow(async ({ grant, sleep }) => {
      grant('a', TERM_MICROS);
      await sleep(35 * SECOND);
    });
    expect(renewals.map(([at]) => at)).toEqual([10 * SECOND, 20 * SECOND, 30 * SECOND]);
    expect(ended).toEqual([]);
  });

  test('that was granted late and ends within the interval is renewed after half of its remaining time', async () => {
    const { renewals, ended } = await leasesShow(async ({ grant, sleep }) => {
      grant('a', 8 * SECOND);
      await sleep(15 * SECOND);
    });
    expect(renewals.map(([at]) => at)).toEqual([4 * SECOND, 14 * SECOND]);
    expect(ended).toEqual([]);
  });

  test('that was granted late does not wait for the others, which are renewed with it if they are due soon', async () => {
    const { renewals, ended } = await leasesShow(async ({ grant, sleep }) => {
      grant('a', TERM_MICROS);
      await sleep(3 * SECOND);
      grant('b', 4 * SECOND);
      grant('c', TERM_MICROS);
      await sleep(12 * SECOND);
    });
    expect(renewals).toEqual([
      [5 * SECOND, 'a b'],
      [13 * SECOND, 'a b c'],
    ]);
    expect(ended).toEqual([]);
  });

  test('whose renewal was slow is renewed again after half of its remaining time', async () => {
    const { renewals, ended } = await leasesShow(async ({ grant, sleep }) => {
      grant('a', TERM_MICROS);
      await sleep(31 * SECOND);
    }, 13 * SECOND);
    // The first renewal ends after 23 seconds and lasts until second 35.
    expect(renewals.map(([at]) => at)).toEqual([10 * SECOND, 29 * SECOND]);
    expect(ended).toEqual([]);
  });

  test('that was granted after its end is not renewed', async () => {
    const { renewals, ended } = await leasesShow(async ({ grant, sleep }) => {
      grant('a', 0);
      await sleep(15 * SECOND);
    });
    expect(renewals).toEqual([]);
    expect(ended).toEqual(['a lease-expired']);
  });
});

test('many leases are renewed in several transactions within the limit of each', async () => {
  const batches: string[][] = [];
  const names = Array.from({ length: 2 * ACTORS_PER_TRANSACTION_MAX + 1 }, (_, i) => `lab:a${i}`);
  await lab({
    nodes: 1,
    script: async ({ platform, sleep }) => {
      const config = kelpieConfig();
      const renew: NodeHooks['renew'] = async (_, claims) => {
        batches.push(claims.map(({ actor }) => actor.key));
        return claims.map(() => ({ kind: 'renewed' }));
      };
      const emitter = new Emitter(platform.tracer);
      const runtime = {
        platform,
        config,
        capacities: REAL_CAPACITIES,
        emitter,
        hooks: { renew },
        deadlines: new Deadlines(platform.clock),
      };
      const leases = new HeldLeases(runtime as unknown as Runtime);
      for (const name of names) {
        const actor = labActor(name.slice('lab:'.length));
        const untilMicros = platform.clock.monotonicMicros() + config.leaseMicros;
        const held: HeldClaim = { actor, keys: new ActorKeys(actor.key), claim: 'c', token: 1, placement: new Uint8Array(0), untilMicros };
        leases.add(held, () => undefined);
      }
      await sleep(config.leaseRenewMicros + 1_000_000);
      leases.close();
    },
  });
  expect(batches.map(({ length }) => length)).toEqual([ACTORS_PER_TRANSACTION_MAX, ACTORS_PER_TRANSACTION_MAX, 1]);
  expect(batches.flat()).toEqual(names);
});
