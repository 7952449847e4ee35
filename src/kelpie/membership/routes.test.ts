import { expect, test } from 'vitest';
import { clusterAfter, eventsOf, holderOf, names, play } from '../fixtures/member-cluster.js';
import { actorRef } from '../values/ids.js';
import { SECOND } from '../../core/time.js';

test('after a failover the first call of an actor does not go to its dead node', async () => {
  const { eventLog, result } = await play(async ({ client, world, sleep, eventLog: sofar }) => {
    await sleep(4);
    // Actors spread over the nodes, so the node that the client asks passes some of the calls on.
    const actors = names(6).map((id) => actorRef('counter', id));
    // The second call finds the owner, and the route to it is remembered.
    for (const actor of [...actors, ...actors]) await client.invoke(actor, 'add', null);
    const asked = eventsOf(sofar, 'client.attempt').at(-1)?.to;
    const claims = eventsOf(sofar, 'claim.commit');
    const victim = names(3).find((node) => node !== asked && claims.some((claim) => claim.node === node)) ?? 'none';
    const moved = actors.filter(({ key }) => claims.some((claim) => claim.node === victim && claim.actor === key));
    world.kill(victim, 'test');
    await sleep(12);
    const over = eventsOf(sofar, 'failover.done').length;
    const began = world.now();
    const answers = [];
    for (const actor of moved) answers.push(await client.invoke(actor, 'add', null));
    return { victim, over, began, answers, micros: world.now() - began };
  });
  expect(result.over).toBe(1);
  expect(result.answers.length).toBeGreaterThan(0);
  for (const answer of result.answers) expect(answer).toEqual({ kind: 'ok', result: 3 });
  const late = eventLog.filter(({ at, body }) => at >= result.began && body.type === 'forward' && body.to === result.victim);
  expect(late).toEqual([]);
  expect(result.micros).toBeLessThan(SECOND);
  expect(clusterAfter(eventLog).states[result.victim]).toBe('failed');
  expect(holderOf(eventLog)).not.toBe(result.victim);
});
