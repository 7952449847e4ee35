/** Opens the pages of real failures in a real browser, and uses them as a reader does. */
// @module-tag slow
import type { Page } from 'playwright-core';
import { beforeAll, describe, expect, test } from 'vitest';
import type { Overview } from '../../reports/overview/overview.js';
import type { Failure } from '../../reports/page/failure-facts.js';
import type { Run } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { built } from '../fixtures/built.js';
import { hasChromium } from '../fixtures/chromium.js';
import { COUNTER_FILES, LOSING_SEED } from '../fixtures/counter-project.js';
import { readerOf, textOf } from './fixtures/reader.js';

const { failurePage } = (await import(built('reports/page/failure-page.js'))) as typeof import('../../reports/page/failure-page.js');
const { pageAssets } = (await import(built('runner/pages/failure-file.js'))) as typeof import('./failure-file.js');

const { project, open: opened } = readerOf(COUNTER_FILES);

function kelpie(...args: readonly string[]) {
  const { code, output } = project.shell(`kelpie-dst ${args.join(' ')} 2>/dev/null`);
  return { code, stdout: output };
}

/** Writes the page of seed 1 of a simulation, and opens it. */
function pageOf(name: string, body: string, command = `kelpie-dst run --scenario ./${name}.sim.js --seed 1`): Promise<Page> {
  project.write({
    [`${name}.sim.js`]: `import { simulation } from 'kelpie-dst'; export default simulation('${name}', async (sim) => { ${body} });`,
  });
  project.shell(`${command} --html ${name}.html`);
  return opened(`${name}.html`);
}

const boxOf = async (page: Page, selector: string) => (await page.locator(selector).first().boundingBox()) ?? expect.fail(selector);

/** The index of the selected event in the diagram, the log and the URL, if the first two have it in view. */
async function selections(page: Page): Promise<readonly (string | null)[]> {
  const inView = async (selector: string, pane: string): Promise<string | null> => {
    const { y } = await boxOf(page, selector);
    const frame = await boxOf(page, `${pane} .scroller`);
    return y >= frame.y && y < frame.y + frame.height ? page.locator(selector).getAttribute('data-index') : `${selector} is out of view`;
  };
  return [
    await inView('.row.picked', '.left'),
    await inView('.line.picked', '.log'),
    new URLSearchParams(page.url().split('#')[1]).get('event'),
  ];
}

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

describe.skipIf(!hasChromium)('the page of a failure of Kelpie', { tags: 'full' }, () => {
  beforeAll(() => {
    const { code } = kelpie('replay', '28', '--scenario', 'kelpie-cluster', '--bug', 'racy-claim', '--html', 'race.html');
    expect(code).toBe(1);
  });

  test.each([
    { width: 1_440, height: 900, colorScheme: 'light' },
    { width: 800, height: 600, colorScheme: 'dark' },
  ] as const)('says what went wrong at $width x $height, $colorScheme', async ({ width, height, colorScheme }) => {
    const page = await opened('race.html', { width, height, colorScheme });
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
  });

  test('follows the causes of a claim', async () => {
    const page = await opened('race.html');
    await page.locator('.row', { hasText: 'calls' }).first().click();
    expect(await page.locator('.details h2').innerText()).toContain('calls');
    await page.keyboard.press('f');
    const [, second = ''] = /^(n[13]) takes agents:g1 with token 2$/.exec(await page.locator('.details h2').innerText()) ?? [];
    await page.locator('.details .cause', { hasText: 'looks up the owner of' }).click();
    expect(await page.locator('.details h2').innerText()).toBe(`${second} looks up the owner of agents:g1: nobody`);
    await page.keyboard.press('ArrowLeft');
    expect(await page.locator('.details h2').innerText()).toBe(`${second} begins to activate agents:g1`);
  });
});

describe.skipIf(!hasChromium)('the page of a lost increment', () => {
  beforeAll(() => {
    expect(kelpie(`replay ${LOSING_SEED} --bug no-sync --html counter.html`).code).toBe(1);
  });

  test('has no path of this machine, and only its own style and script', () => {
    const html = project.read('counter.html');
    expect(html).not.toContain(project.directory);
    expect(html.match(/default-src[^"]*/)?.[0]).toMatch(
      /^default-src &#39;none&#39;; style-src &#39;sha256-\S+; script-src &#39;sha256-\S+; base-uri &#39;none&#39;; form-action &#39;none&#39;$/,
    );
  });

  test('follows causes, searches and filters', async () => {
    const page = await opened('counter.html');
    await page.locator('.row', { hasText: 'requests' }).first().click();
    expect(await textOf(page, '.details h2')).toContain('requests increment');
    await page.keyboard.press('f');
    expect(await textOf(page, '.details h2')).toBe('n2 recovers the increments []');
    await page.locator('.details .cause', { hasText: 'syncs the directory' }).click();
    expect(await textOf(page, '.details h2')).toBe('n2 syncs the directory .');
    await page.keyboard.press('ArrowLeft');
    expect(await textOf(page, '.details h2')).toBe('n2 starts again');
    await page.keyboard.press('/');
    await page.keyboard.type('counter.counted');
    const found = await page.locator('.line').allInnerTexts();
    expect(found.length).toBeGreaterThan(1);
    expect(found.every((line) => line.includes('counter.counted'))).toBe(true);
    await page.getByLabel('Host', { exact: true }).selectOption('n2');
    expect((await page.locator('.line').allInnerTexts()).every((line) => / n2 /.test(line))).toBe(true);
    await page.keyboard.press('Escape');
    await page.getByRole('button', { name: 'Everything' }).click();
    expect(await page.locator('.row:not(.picked)').count()).toBe(await page.locator('.line:not(.picked)').count());
  });

  test.each(['file', 'http'] as const)('has one selection, which the diagram, the log and the URL keep, over %s', async (over) => {
    const page = await opened('counter.html', { over });
    const seen = new Set<string | null>();
    for (let step = 0; step < 6; step++) {
      await page.keyboard.press('ArrowLeft');
      const [index, ...others] = await selections(page);
      expect(others).toEqual([index, index]);
      seen.add(index);
    }
    expect(seen.size).toBe(6);
    const before = await selections(page);
    const heading = await textOf(page, '.details h2');
    await page.reload();
    expect([await textOf(page, '.details h2'), await selections(page)]).toEqual([heading, before]);
  });

  test('finds the text of each row of the diagram', async () => {
    const page = await opened('counter.html');
    for (const row of await page.locator('.row').all()) {
      await page.getByLabel('Search the log').fill((await row.innerText()).replaceAll('\n', ' '));
      expect(await page.locator(`.line[data-index="${await row.getAttribute('data-index')}"]`).count()).toBe(1);
    }
    await page.getByLabel('Search the log').fill('n2 killed');
    await page.keyboard.press('Enter');
    expect(await textOf(page, '.details h2')).toMatch(/^n\d is killed/);
  });

  test('selects an event of the host whose lane is clicked', async () => {
    const page = await opened('counter.html');
    for (const name of await page.locator('.strip text', { hasText: /^n\d$/ }).all()) {
      const { y, height } = (await name.boundingBox()) ?? expect.fail('no lane');
      for (const x of [1_000, 1_100, 1_200]) {
        await page.mouse.click(x, y + height / 2);
        expect(await textOf(page, '.details h2 bdi')).toBe(await name.textContent());
      }
    }
    await page.keyboard.press('f');
    await page.mouse.click((await boxOf(page, '.lanes > div >> nth=2')).x + 16, (await boxOf(page, '.row.fails')).y + 10);
    expect(await textOf(page, '.details h2 bdi')).toBe(await textOf(page, '.lanes bdi'));
  });

  test('marks the failure in the table of faults, at the time of the failure', async () => {
    const page = await opened('counter.html');
    const [, at] = /at ([\d.]+) s/.exec(await textOf(page, '.summary small')) ?? [];
    expect(await page.locator('.episode b').first().getAttribute('title')).toBe(`The failure, at ${Number(Number(at).toFixed(1))} s`);
    const bar = await boxOf(page, '.episode');
    const mark = await boxOf(page, '.episode b');
    expect(mark.x).toBeCloseTo(bar.x + bar.width, -0.5);
  });

  test('has panes that the pointer and the keys resize', async () => {
    const page = await opened('counter.html');
    const log = await boxOf(page, '.log');
    const right = await boxOf(page, '.right');
    expect(log.width).toBe(1_280);
    await page.mouse.move(500, log.y - 1);
    await page.mouse.down();
    await page.mouse.move(500, log.y - 101);
    await page.mouse.up();
    await page.getByLabel('Resize the details').press('ArrowLeft');
    expect((await boxOf(page, '.log')).height).toBeCloseTo(log.height + 100, -0.5);
    expect((await boxOf(page, '.right')).width).toBeGreaterThan(right.width);
  });
});

describe.skipIf(!hasChromium)("the page of a user's simulation", () => {
  test('stays usable with a long message, names its hosts, and leaves text that looks like a path alone', async () => {
    const body = `sim.host('api', (host) => host.handle((request) => request));
      await sim.host('gateway', (host) => host.request('api', 'GET /app/orders/7 /srv/a.js:3')).finished;
      sim.assert(false, 'orders differ: ' + 'a long line, '.repeat(200) + 'the end');`;
    const page = await pageOf('long', body, 'HOME=/app kelpie-dst run --scenario ./long.sim.js --seed 1');
    expect((await boxOf(page, 'h1')).height).toBeLessThan(55);
    expect((await boxOf(page, '.left .scroller')).height).toBeGreaterThan(350);
    expect(await textOf(page, '.whole-message')).toContain('the end');
    expect(await textOf(page, '.rows')).toContain('GET /app/orders/7 /srv/a.js:3');
    expect(await textOf(page, '.case')).toMatch(/Hosts\s+test, (?:api, gateway|gateway, api)\n/);
  });

  test('lets a reader select and find a timer, which is no event', async () => {
    const page = await pageOf('timer', "await sim.sleep(1234); sim.assert(false, 'late');");
    await page.locator('.what', { hasText: 'runs a timer' }).click();
    expect(await textOf(page, '.details h2')).toContain('runs a timer');
    expect(await textOf(page, '.line.picked')).toContain('runs a timer');
    await page.getByLabel('Search the log').fill('runs a timer');
    expect(await textOf(page, '.count')).toBe('1 event');
  });

  test('has the events before a hang', { tags: 'full' }, async () => {
    const body = `sim.host('api', (host) => host.handle((m) => { while (m === 'b'); return m; }));
      await sim.host('c', async (h) => { await h.request('api', 'a'); await h.request('api', 'b'); }).finished;`;
    const page = await pageOf('hang', body, 'kelpie-dst run --scenario ./hang.sim.js --seed 1 --hang-timeout 2s');
    expect(await page.locator('.row').last().innerText()).toContain('handles a request of c: "b"');
    expect(await textOf(page, 'h1')).toContain('on api,');
  });
});

describe.skipIf(!hasChromium)('the page of a pass', () => {
  test('opens on the whole run, and leads into a moment', async () => {
    // Without simulations of its own, a project runs Kelpie.
    project.write({ 'empty/package.json': '{}' });
    const { code, output: stdout } = project.shell('cd empty && kelpie-dst run --seed 42 --html ../pass.html --json 2>/dev/null');
    const { overview } = JSON.parse(stdout) as { readonly overview: Overview };
    const deaths = overview.moments.filter(({ kind }) => kind === 'death');
    expect([code, deaths.length > 0]).toEqual([0, true]);
    const page = await opened('pass.html');
    await page.setViewportSize({ width: 1_400, height: 800 });
    expect(await page.evaluate('window.scrollY')).toBe(0);
    expect(await cutOff(page, '.lanes > div, .what')).toEqual([]);
    expect(await page.locator('.run-chart .name').count()).toBe(overview.hosts.length);
    expect(await page.locator('.run-chart .request').count()).toBe(overview.operations.total);
    expect(await page.locator('.run-chart .death').count()).toBe(deaths.length);
    expect(await page.locator('.checked th').first().innerText()).toBe('KelpieWAL');
    const widthOfFault = async (): Promise<number> => Number(await page.locator('.run-chart .active').first().getAttribute('width'));
    const before = await widthOfFault();
    await page.getByRole('button', { name: 'Around the faults' }).click();
    expect(await widthOfFault()).toBeGreaterThan(before);
    const name = await boxOf(page, '.run-chart .name >> nth=1');
    await page.mouse.click(1_300, name.y + 1);
    expect(await textOf(page, '.details h2 bdi')).toBe(
      await page
        .locator('.run-chart .name')
        .nth(1)
        .evaluate((one) => one.firstChild?.textContent),
    );
    expect(await page.locator('.episode b, .strip .failure').count()).toBe(0);
    await page.locator('.run-chart .death').first().click();
    expect(await page.locator('.details h2').innerText()).toBe(`${deaths[0]?.host} ${deaths[0]?.words}`);
    expect(await page.evaluate('window.scrollY')).toBeGreaterThan(0);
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
      project.write({ [`${name}.mjs`]: source(lost) });
      expect(kelpie('replay', '1', '--scenario', `./${name}.mjs`, '--html', `${name}.html`).code).toBe(code);
    }
  });

  test('opens with a lane for the failing node, and no label cut off at 1300 pixels', async () => {
    const page = await opened('lost.html', { width: 1_300 });
    expect(await page.locator('.lanes bdi').allInnerTexts()).toEqual(expect.arrayContaining(['forgetful-replica', 'replica-east']));
    expect(await cutOff(page, '.lanes > div, .what')).toEqual([]);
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
  });
});

describe.skipIf(!hasChromium)('a page made of hostile text', () => {
  const HOSTILE = '</script><img src=x onerror=alert(1)><b>&amp;\u202e\u0007\u0000<!--';

  /** A failure whose every text tries to be markup. */
  function hostile(events: number): Failure {
    const { stdout } = kelpie('run', '--seed', '1', '--json');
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
      commands: { path: HOSTILE, ofSeed: HOSTILE, variables: {}, withheld: [HOSTILE], directory: HOSTILE, isPowerShell: false },
      caseKind: 'seed',
      origin: { version: HOSTILE },
      directory: HOSTILE,
      normalKnobs: { [HOSTILE]: 1 },
    };
  }

  test('shows it as text', async () => {
    project.write({ 'hostile.html': failurePage(hostile(30), HOSTILE, await pageAssets()) });
    const page = await opened('hostile.html');
    expect(await page.locator('img, b b, h1 img').count()).toBe(0);
    expect(await textOf(page, 'h1')).toContain('<img src=x onerror=alert(1)>');
    expect(await textOf(page, '.commands code')).toContain('</script>');
  });

  test('makes elements only for the events in view, so that 100,000 open quickly', { tags: 'full' }, async () => {
    project.write({ 'long.html': failurePage(hostile(100_000), '', await pageAssets()) });
    const page = await opened('long.html');
    expect(await page.locator('.count').innerText()).toBe('100 000 events');
    expect(await page.locator('.line').count()).toBeLessThan(200);
    await page.getByLabel('Search the log').fill('number=76543');
    expect(await page.locator('.line').getAttribute('data-index')).toBe('76543');
  });
});

test('the page of a weak guarantee speaks of no order', () => {
  project.write({
    'set.sim.mjs': `import { simulation } from ${JSON.stringify(built('runner/entries/index.js'))};
    export default simulation('set', async (sim) => {
      const history = sim.history('jepsen-set');
      await history.operation('ann', 'add', 1, async () => {});
      await history.operation('bob', 'read', null, async () => []);
    });`,
  });
  expect(kelpie('run', '--scenario', './set.sim.mjs', '--seed', '0', '--html', 'set.html').code).toBe(1);
  const title = /<title>([^<]*)/.exec(project.read('set.html'))?.[1];
  expect(title).toContain('has every acknowledged element');
});
