/** Opens the pages of real failures in a real browser, and uses them as a reader does. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Overview } from '../../reports/overview/overview.js';
import type { Failure } from '../../reports/page/failure-facts.js';
import type { Run } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { bin, built } from '../fixtures/built.js';
import { SHORT_LIVED } from '../fixtures/short-lived.js';
import { hasChromium, startChromium } from '../fixtures/chromium.js';

const { failurePage } = (await import(built('reports/page/failure-page.js'))) as typeof import('../../reports/page/failure-page.js');
const { pageAssets } = (await import(built('runner/pages/failure-file.js'))) as typeof import('./failure-file.js');

const HOOK_MS_MAX = 60_000;

let folder: string;
let browser: Browser;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-pages-'));
  if (hasChromium) browser = await startChromium();
}, HOOK_MS_MAX);
afterAll(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true });
});

function kelpie(...args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [...SHORT_LIVED, bin, ...args], { cwd: folder, encoding: 'utf8' });
  return { code: status, stdout, stderr };
}

const errorsOf = new WeakMap<Page, string[]>();

async function opened(file: string, options: Parameters<Browser['newPage']>[0] = {}): Promise<Page> {
  const page = await browser.newPage(options);
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(String(error)));
  page.on('console', (message) => void (message.type() === 'error' && errors.push(message.text())));
  page.on('request', (request) => void (/^(?:file|blob):/.test(request.url()) || errors.push(`asks for ${request.url()}`)));
  errorsOf.set(page, errors);
  await page.goto(pathToFileURL(join(folder, file)).href);
  await page.locator('.row').first().waitFor();
  return page;
}

/** Closes a page that had no error. What its security policy forbids is one too. */
async function close(page: Page): Promise<void> {
  expect(errorsOf.get(page)).toEqual([]);
  await page.close();
}

const textOf = (page: Page, selector: string): Promise<string> => page.locator(selector).first().innerText();

/** The texts of these elements that lie beside the visible part of the diagram, or that their own box cuts off. */
const cutOff = (page: Page, selector: string): Promise<unknown> =>
  page.evaluate(`{
    const frame = document.querySelector('.scroller').getBoundingClientRect();
    [...document.querySelectorAll('${selector}')]
      .filter((one) => {
        const { left, right } = one.getBoundingClientRect();
        return left < frame.left || right > frame.right || one.scrollWidth > one.clientWidth + 1;
      })
      .map(({ textContent }) => textContent);
  }`);

describe.skipIf(!hasChromium)('the page of a failure', () => {
  let traceHash: string;
  beforeAll(() => {
    const { code, stdout } = kelpie(
      'run',
      '--scenario',
      'kelpie-cluster',
      '--seed',
      '28',
      '--bug',
      'racy-claim',
      '--html',
      'race.html',
      '--json',
    );
    expect(code).toBe(1);
    ({ traceHash } = JSON.parse(stdout) as Run);
  }, HOOK_MS_MAX);

  test.each([
    { width: 1_440, height: 900, colorScheme: 'light' },
    { width: 800, height: 600, colorScheme: 'dark' },
  ] as const)('says what went wrong at $width x $height, $colorScheme', { tags: 'full' }, async ({ width, height, colorScheme }) => {
    const page = await opened('race.html', { viewport: { width, height }, colorScheme });
    expect(await textOf(page, 'h1')).toBe('Broken invariant: An actor is active in one place.');
    const rows = await page.locator('.row').count();
    expect(rows).toBeGreaterThanOrEqual(6);
    expect(rows).toBeLessThanOrEqual(14);
    expect(await page.locator('.row.fails').innerText()).toContain('takes agents:g1 with token 2');
    expect(await page.locator('text.conflict').textContent()).toBe('both own agents:g1');
    // Nothing but the diagram and the log may need a bar to scroll.
    expect(await page.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(true);
    const paper = await page.evaluate('getComputedStyle(document.body).backgroundColor');
    expect(paper).toBe(colorScheme === 'dark' ? 'rgb(20, 23, 28)' : 'rgb(255, 255, 255)');
    await close(page);
  });

  test('follows causes, searches and filters', async () => {
    const page = await opened('race.html');
    await page.locator('.row', { hasText: 'calls' }).first().click();
    expect(await page.locator('.details h2').innerText()).toContain('calls');
    await page.keyboard.press('f');
    const [, second = ''] = /^(n[13]) takes agents:g1 with token 2$/.exec(await page.locator('.details h2').innerText()) ?? [];
    await page.locator('.details .cause', { hasText: 'looks up the owner of' }).click();
    expect(await page.locator('.details h2').innerText()).toBe(`${second} looks up the owner of agents:g1: nobody`);
    await page.keyboard.press('ArrowLeft');
    expect(await page.locator('.details h2').innerText()).toBe(`${second} begins to activate agents:g1`);
    await page.keyboard.press('/');
    await page.keyboard.type('claim.commit');
    const found = await page.locator('.line').allInnerTexts();
    expect(found.length).toBeGreaterThan(1);
    expect(found.every((line) => line.includes('claim.commit'))).toBe(true);
    await page.getByLabel('Host', { exact: true }).selectOption('n3');
    expect((await page.locator('.line').allInnerTexts()).every((line) => / n3 /.test(line))).toBe(true);
    await page.keyboard.press('Escape');
    await page.getByRole('button', { name: 'Everything' }).click();
    expect(await page.locator('.row').count()).toBe(await page.locator('.line').count());
    await close(page);
  });

  test('runs again in the page: with the same hash, and without a fault', { tags: 'full' }, async () => {
    const page = await opened('race.html');
    await page.locator('#run-again').click();
    await page.locator('.result.fails').waitFor();
    expect(await textOf(page, '.result code')).toBe(`${traceHash}, the same as on the command line`);
    await page.getByLabel('Keep clock/freeze#1', { exact: true }).uncheck();
    await page.getByRole('button', { name: 'Show this run' }).click();
    const back = page.getByRole('button', { name: 'Back to the original failure' });
    await back.waitFor();
    expect(await page.locator('.commands, .debug').count()).toBe(0);
    await back.click();
    expect(await textOf(page, 'h1')).toBe('Broken invariant: An actor is active in one place.');
    await close(page);
  });

  test('has no path of this machine, and only its own style and script', { tags: 'full' }, () => {
    const html = readFileSync(join(folder, 'race.html'), 'utf8');
    expect(html).not.toContain(folder);
    expect(html.match(/default-src[^"]*/)?.[0]).toMatch(
      /^default-src &#39;none&#39;; style-src &#39;sha256-\S+; script-src &#39;sha256-\S+; worker-src blob:; base-uri &#39;none&#39;; form-action &#39;none&#39;$/,
    );
  });
});

describe.skipIf(!hasChromium)('the page of a pass', () => {
  test('opens on the whole run, and leads into a moment', async () => {
    const { code, stdout } = kelpie('run', '--seed', '42', '--html', 'pass.html', '--json');
    const { overview } = JSON.parse(stdout) as { readonly overview: Overview };
    const deaths = overview.moments.filter(({ kind }) => kind === 'death');
    expect([code, deaths.length > 0]).toEqual([0, true]);
    const page = await opened('pass.html');
    await page.setViewportSize({ width: 1_400, height: 800 });
    expect(await cutOff(page, '.lanes > div, .what')).toEqual([]);
    expect(await page.locator('.run-chart .name').count()).toBe(overview.hosts.length);
    expect(await page.locator('.run-chart .request').count()).toBe(overview.operations.total);
    expect(await page.locator('.run-chart .death').count()).toBe(deaths.length);
    expect(await page.locator('.checked th').first().innerText()).toBe('KelpieWAL');
    const widthOfFault = async (): Promise<number> => Number(await page.locator('.run-chart .active').first().getAttribute('width'));
    const before = await widthOfFault();
    await page.getByRole('button', { name: 'Around the faults' }).click();
    expect(await widthOfFault()).toBeGreaterThan(before);
    await page.locator('.run-chart .death').first().click();
    expect(await page.locator('.details h2').innerText()).toBe(`${deaths[0]?.host} ${deaths[0]?.words}`);
    expect(await page.evaluate('window.scrollY')).toBeGreaterThan(0);
    await close(page);
  });
});

describe.skipIf(!hasChromium)('the page of a workload', () => {
  beforeAll(() => {
    const source = (lost: number): string => `import { OperationFailed, workload } from '${built('runner/entries/index.js')}';
      const nodes = ['replica-east', 'replica-west', 'replica-north', 'replica-south', 'forgetful-replica'];
      const options = { guarantee: 'set', staleReads: true, operations: 30, withinMs: 2_000, faults: ['network/isolate'] };
      export default workload('nothing is lost', options, (sim) => {
        const values = [];
        for (const node of nodes) sim.host(node, (host) => host.handle(() => null));
        async function add(value, { host }) {
          if (value === 4) throw new OperationFailed('rejected');
          if (value === 5) throw new Error('no response');
          await Promise.allSettled(nodes.slice(0, 4).map((node) => host.request(node, value, { timeoutMs: 500 })));
          values.push(value);
        }
        return { nodes, add, read: async ({ node }) => values.filter((value) => value !== ${lost} || node !== 'forgetful-replica') };
      });`;
    for (const [name, lost, code] of [
      ['lost', 2, 1],
      ['kept', 0, 0],
    ] as const) {
      writeFileSync(join(folder, `${name}.mjs`), source(lost));
      expect(kelpie('run', '--scenario', `./${name}.mjs`, '--seed', '1', '--html', `${name}.html`).code).toBe(code);
    }
  }, HOOK_MS_MAX);

  test('opens with a lane for the failing node, and no label cut off at 1300 pixels', async () => {
    const page = await opened('lost.html', { viewport: { width: 1_300, height: 800 } });
    expect(await page.locator('.lanes bdi').allInnerTexts()).toEqual(expect.arrayContaining(['forgetful-replica', 'replica-east']));
    expect(await cutOff(page, '.lanes > div, .what')).toEqual([]);
    await close(page);
  });

  test.each(['lost', 'kept'])('has each operation on a timeline and by its latency, with the faults shaded: %s', async (name) => {
    const page = await opened(`${name}.html`);
    const count = (selector: string): Promise<number> => page.locator(`.history-chart ${selector}`).count();
    expect(await count('.call.ok')).toBeGreaterThan(20);
    expect(await count('.point')).toBe(await count('.call'));
    expect([await count('.call.failed'), await count('.call.unknown')]).toEqual([1, 1]);
    expect(await count('.shade')).toBeGreaterThan(0);
    expect(await count('.call.marked')).toBe(name === 'lost' ? 2 : 0);
    const heightOf = async (title: string) => Number(await page.locator('.point', { hasText: title }).first().getAttribute('cy'));
    // A rejection takes no time.
    expect(await heightOf('add 2 at')).toBeLessThan(await heightOf('add 4 at'));
    await page.locator('.history-chart .call.failed').dispatchEvent('click');
    expect(await textOf(page, '.row.picked')).toMatch(/add 4 at \S+: failed, rejected/);
    await close(page);
  });
});

describe.skipIf(!hasChromium)('a page made of hostile text', () => {
  const HOSTILE = '</script><img src=x onerror=alert(1)><b>&amp;\u202e\u0007\u0000<!--';

  /** A failure whose every text tries to be markup. */
  function hostile(events: number): Failure {
    const { stdout } = kelpie('run', '--seed', '1', '--scenario', 'wal-recovery', '--json');
    const run = JSON.parse(stdout) as Run;
    const trace = Array.from(
      { length: events },
      (_, index): TraceEvent => ({
        index,
        at: index * 10,
        node: index % 2 === 0 ? HOSTILE : 'n1',
        incarnation: 1,
        life: 1,
        cause: index - 1,
        body: { type: index % 3 === 0 ? HOSTILE : 'step', [HOSTILE]: HOSTILE, number: index },
      }),
    );
    const last = events - 1;
    const violation = { invariant: HOSTILE, statement: HOSTILE, promise: HOSTILE, expected: HOSTILE, seen: HOSTILE };
    return {
      run: {
        ...run,
        scenario: HOSTILE,
        verdict: 'violation',
        pending: [HOSTILE, HOSTILE],
        violations: [{ ...violation, atMicros: last * 10, nodes: [HOSTILE], event: last }],
      },
      trace,
      explanation: { headline: HOSTILE, events: [last - 2, last - 1, last], related: [last] },
      reproduce: HOSTILE,
      normalKnobs: { [HOSTILE]: 1 },
      rerun: { possible: false, why: HOSTILE },
    };
  }

  test('shows it as text', async () => {
    writeFileSync(join(folder, 'hostile.html'), failurePage(hostile(30), await pageAssets(), []));
    const page = await opened('hostile.html');
    expect(await page.locator('img, b b, h1 img').count()).toBe(0);
    expect(await textOf(page, 'h1')).toContain('<img src=x onerror=alert(1)>');
    expect(await page.locator('.case .hint').innerText()).toContain('</script>');
    await close(page);
  });

  test('makes elements only for the events in view, so that 100,000 open quickly', { tags: 'full' }, async () => {
    writeFileSync(join(folder, 'long.html'), failurePage(hostile(100_000), await pageAssets(), []));
    const page = await opened('long.html');
    expect(await page.locator('.count').innerText()).toBe('100 000 events');
    expect(await page.locator('.line').count()).toBeLessThan(200);
    await close(page);
  });
});

test('the page of a weak guarantee speaks of no order', () => {
  writeFileSync(
    join(folder, 'set.sim.mjs'),
    `import { simulation } from ${JSON.stringify(built('runner/entries/index.js'))};
    export default simulation('set', async (sim) => {
      const history = sim.history('jepsen-set');
      await history.operation('ann', 'add', 1, async () => {});
      await history.operation('bob', 'read', null, async () => []);
    });`,
  );
  expect(kelpie('run', '--scenario', './set.sim.mjs', '--seed', '0', '--html', 'set.html').code).toBe(1);
  const title = /<title>([^<]*)/.exec(readFileSync(join(folder, 'set.html'), 'utf8'))?.[1];
  expect(title).toContain('has every acknowledged element');
});
