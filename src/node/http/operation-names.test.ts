import http from 'node:http';
import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { overviewWatch } from '../../../runner/runs/overview-watch.js';
import { simulate } from '../../sim/simulate.js';
import { plainCase } from '../../simulation-api/discovery.js';
import { simulation } from '../simulation.js';

const post = (headers: object, body: object) =>
  new Promise((resolve) => http.request('http://api/', { method: 'POST', headers }, resolve).end(Buffer.from(JSON.stringify(body))));

test('the overview of a run counts requests by their operation, even if only the body names it', async () => {
  const scenario = simulation('named requests', async (sim) => {
    await sim.host('api', () => void http.createServer((_request, response) => response.end()).listen(80)).listening();
    await fetch('http://api/', { method: 'POST', headers: new Headers({ 'X-Amz-Target': 'AmazonSQS.SendMessage' }) });
    await fetch('http://api/', { method: 'POST', body: JSON.stringify({ query: '{ orders }' }) });
    await post({ 'X-Amz-Target': 'AmazonSQS.SendMessage' }, {});
    await post({}, { jsonrpc: '2.0', method: 'pay' });
  });
  const watch = overviewWatch(scenario, {});
  const { run } = await simulate(plainCase(scenario), { scenario, faults, recorder: watch.listener });
  expect(watch.overviewOf(run).operations.kinds).toEqual({ 'POST api/ (SendMessage)': 2, 'POST api/ (orders)': 1, 'POST api/ (pay)': 1 });
});
