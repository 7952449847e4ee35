import { expect, onTestFinished, test, vi } from 'vitest';
import { runnerWords } from './runner-command.js';

test('the command for node:test keeps the flags that load TypeScript', () => {
  const { execArgv } = process;
  onTestFinished(() => {
    process.execArgv = execArgv;
    vi.unstubAllEnvs();
  });
  vi.stubEnv('VITEST', undefined).stubEnv('NODE_TEST_CONTEXT', 'child');
  process.execArgv = ['--inspect-port=0', '--import=tsx', '--import', 'tsx', '--require=./setup.cjs'];
  expect(runnerWords()).toEqual(['node', '--import=tsx', '--require=./setup.cjs', '--test']);
});
