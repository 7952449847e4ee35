/** Hosts that a scenario starts itself, through the function that users write. */
import { expect, test } from 'vitest';
import { checkSeeds } from '../../../runner/testing/check-seeds.js';
import { simulation } from '../../simulation-api/simulation.js';

test('a client finds the server that was started before it', async () => {
  const scenario = simulation('hello', async (sim) => {
    sim.host('server', (host) => host.handle(() => 'hello'));
    const answer = await sim.host('client', (host) => host.request('server', null)).finished;
    sim.assert(answer === 'hello', `the server answered ${JSON.stringify(answer)}`);
  });
  expect(await checkSeeds(scenario, { seeds: 100 }, {})).toBeUndefined();
});
