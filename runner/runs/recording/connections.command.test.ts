/** What reports say about connections that stay open. */
// @module-tag slow
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const project = new UserProject({
  'server.js': `import { WebSocketServer } from 'ws';
    new WebSocketServer({ port: 80, perMessageDeflate: { threshold: 0 } }).on('connection', (socket) => socket.on('message', (data) => socket.send('saved ' + data)));`,
  'client.js': `import WebSocket from 'ws';
    const socket = new WebSocket('ws://server/notes').on('open', () => {
      socket.send('al', { fin: false });
      socket.send('pha');
      socket.send('alpha'.repeat(40));
    });`,
  'hangs.sim.js': `import { simulation } from 'kelpie-dst';
    export default simulation('the client exits', { timeoutMs: 20_000 }, async (sim) => {
      const server = sim.host('server', './server.js');
      await server.listening();
      const client = sim.host('client', './client.js');
      await sim.sleep(2_000);
      sim.partition('client', 'server');
      server.crash();
      await client.finished;
    });`,
});
afterAll(() => project.remove());

test('a program that hangs on a half-open WebSocket is shown with its messages and the remedy', () => {
  const { output } = project.shell('npx kelpie-dst run --scenario ./hangs.sim.js --seed 0');
  expect(output).toMatch(/client +sends server the WebSocket message alpha\b/);
  expect(output).toMatch(/server +sends client the WebSocket messages? .*saved alphaalpha/);
  expect(output).toContain('client did not exit');
  expect(output).toContain('keep-alive');
  expect(output).not.toContain('never handled');
});
