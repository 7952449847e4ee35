/** Coverage of programs. The oracle is Vitest's own measurement of the same code, called directly by a test. */
import { spawn } from 'node:child_process';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';

const RULES = `import { basename } from 'node:path';
import { strictEqual } from 'node:assert';
interface Order { readonly amount: number }
export let calls = 0;
export const never = (): string => basename('x');
export function price({ amount }: Order): number {
  calls++;
  if (amount > 100) {
    strictEqual(amount, 0);
    return 0;
  }
  strictEqual(amount, amount);
  const fee = amount < 0 ? never().length : 1;
  if (amount === 2) return fee; else if (amount === 77) return -1;
  return amount > 0 || never() ? amount + fee : 0;
}
export class Till {
  sum = 0;
  async add(text: string): Promise<void> {
    try {
      this.sum += await Promise.resolve(price(JSON.parse(text)));
    } catch {
      this.sum = -1;
    }
    try {
      this.sum++;
    } catch (error) {
      console.log(error);
    }
    switch (this.sum) {
      case 0:
        break;
      case 999:
        this.unused();
    }
  }
  unused(): void {
    this.sum = 0;
  }
}
`;
const plain = RULES.replace(/^interface.*/m, '').replace(/: (?:string|number|Order|void|Promise<void>)/g, '');
const USE = "const till = new Till(); for (const text of ['{\"amount\":2}', '{\"amount\":5}', '{']) await till.add(text);";
const FILES = ['rules.ts', 'plain.js', 'common/rules.ts'];
const imports = FILES.map((file, at) => `import { Till as Till${at} } from './${file}';`).join('');
const uses = FILES.map((_, at) => `{ const Till = Till${at}; ${USE} }`).join('');

const project = new UserProject({
  'rules.ts': RULES,
  'plain.js': plain,
  'common/rules.ts': RULES,
  'common/package.json': '{ "type": "commonjs" }',
  'main.ts': imports + uses,
  'direct.test.ts': `import { test } from 'vitest'; ${imports} test('direct', async () => { ${uses} });`,
  'shop.sim.ts': `import { simulation } from 'kelpie-dst';
    export default simulation('shop', async (sim) => void (await sim.host('shop', './main.ts').finished));`,
  'hosted.test.ts': "import { simTest } from 'kelpie-dst/vitest'; import shop from './shop.sim.ts'; simTest(shop, { seeds: 2 });",
  'more.test.ts': "import { test } from 'vitest'; import { never } from './rules.ts'; test('more', () => void never());",
});
afterAll(() => project.remove());

/** For each file, the lines of what ran and of what did not. */
function measured(provider: string, tests: string): Record<string, Record<string, string[]>> {
  const { code, output } = project.shell(`npx vitest run ${tests} --coverage --coverage.provider=${provider} --coverage.reporter=json`);
  expect(code, output).toBe(0);
  const all = JSON.parse(project.read('coverage/coverage-final.json'));
  return Object.fromEntries(
    FILES.map((file) => {
      const { s, f, b, statementMap, fnMap, branchMap } = all[`${project.directory}/${file}`];
      return [
        file,
        {
          statements: Object.keys(s).map((key) => `${statementMap[key].start.line} ${s[key] > 0}`),
          functions: Object.keys(f).map((key) => `${fnMap[key].loc.start.line} ${f[key] > 0}`),
          branches: Object.keys(b).map((key) => `${branchMap[key].loc.start.line} ${b[key].map((count: number) => count > 0)}`),
        },
      ];
    }),
  );
}

describe.each(['v8', 'istanbul'])("Vitest's provider %s", (provider) => {
  test('covers a program as it covers the same code in a test, and adds both', () => {
    const direct = measured(provider, 'direct');
    expect(direct['rules.ts'].functions).toContain('5 false');
    expect(measured(provider, 'hosted')).toEqual(direct);
    expect(measured(provider, 'hosted more')).toEqual(measured(provider, 'direct more'));
  });
});

test('storm --coverage writes lcov, and lists the catch blocks that no seed reached', () => {
  const { code, output } = project.shell('npx kelpie-dst storm --scenario ./shop.sim.ts --seeds 3 --workers 1 --coverage');
  expect(code, output).toBe(0);
  expect(output.match(/(?<=catch block at ).*/g)).toEqual(['common/rules.ts:27', 'plain.js:27', 'rules.ts:27']);
  const records = project.read('coverage/kelpie-dst/lcov.info').split('end_of_record\n');
  for (const file of FILES) {
    const record = records.find((one) => one.includes(`SF:${file}\n`)) ?? '';
    expect(record.match(/(?<=^DA:)\d+(?=,0$)/gm)?.map(Number), file).toEqual([9, 10, 28, 34, 38]);
    expect(record.match(/(?<=^FNDA:0,).*/gm), file).toEqual(['never', 'unused']);
    // Two calls in each of three seeds, and in the run without faults that comes before them.
    expect(record, file).toContain('DA:7,8\n');
  }
});

test("Vitest's watch mode runs a test again when a file of its program changes", async () => {
  const vitest = spawn(process.execPath, ['node_modules/vitest/vitest.mjs', '--watch', 'hosted'], {
    cwd: project.directory,
    env: project.env,
  });
  onTestFinished(() => void vitest.kill());
  let output = '';
  for (const stream of [vitest.stdout, vitest.stderr]) stream.on('data', (part) => (output += part));
  await vi.waitFor(() => expect(output).toContain('Waiting for file changes'), { timeout: 100_000 });
  project.write({ 'plain.js': `${plain}\nthrow new Error('edited');` });
  await vi.waitFor(() => expect(output).toMatch(/RERUN[\s\S]*edited/), { timeout: 100_000 });
});
