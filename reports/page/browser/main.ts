/** Opens the page that this script is in. */
import type { HistoryResult } from '../history-page.js';
import { openSource } from '../page-source.js';
import { button, element, unpacked } from './dom.js';
import { FailureView } from './failure-view.js';
import { historyView } from './history-drawing.js';

const KEYS: readonly (readonly [string, string])[] = [
  ['↑ ↓', 'event before, after'],
  ['←', 'its cause'],
  ['f', 'the failure'],
  ['1 2 3', 'how much is shown'],
  ['4', 'beside a passing run'],
  ['/', 'search'],
  ['t', 'light or dark'],
  ['?', 'these keys'],
];

const root = document.getElementById('page') ?? document.body;
let view: FailureView | undefined;

function switchTheme(): void {
  const { dataset } = document.documentElement;
  const isDark = dataset['theme'] === undefined ? matchMedia('(prefers-color-scheme: dark)').matches : dataset['theme'] === 'dark';
  dataset['theme'] = isDark ? 'light' : 'dark';
}

const keys = element(
  'dialog',
  { 'aria-label': 'Keys' },
  element('h2', {}, 'Keys'),
  element('dl', {}, ...KEYS.flatMap(([key, does]) => [element('dt', {}, key), element('dd', {}, does)])),
  button({ autofocus: true }, () => keys.close(), 'Close'),
);

function show(source: string, original: string): void {
  const page = openSource(source);
  const { scenario, seed, bug } = page.facts.case;
  const about = [`scenario ${scenario}`, `seed ${seed}`, ...(bug === undefined ? [] : [`with the known bug ${bug}`])];
  const back =
    source === original ? undefined : button({ class: 'primary' }, () => show(original, original), 'Back to the original failure');
  view = new FailureView(page, (next) => show(next, original));
  const top = element(
    'nav',
    { class: 'top', 'aria-label': 'Page' },
    element('span', {}, element('b', {}, 'kelpie-dst'), ' ', element('bdi', {}, about.join(' · '))),
    back,
    button({ title: 'Keys (?)', 'aria-label': 'Keys' }, () => keys.showModal(), '?'),
    button({ title: 'Light or dark (t)', 'aria-label': 'Light or dark' }, switchTheme, '◐'),
  );
  root.replaceChildren(top, view.root, keys);
  view.open();
  window.scrollTo(0, 0);
}

const ACTIONS: Readonly<Record<string, (shown: FailureView) => void>> = {
  ArrowDown: (shown) => shown.step(1),
  j: (shown) => shown.step(1),
  ArrowUp: (shown) => shown.step(-1),
  k: (shown) => shown.step(-1),
  ArrowLeft: (shown) => shown.pickCause(),
  f: (shown) => shown.pickFailure(),
  '/': (shown) => shown.search(),
  '1': (shown) => shown.setLevel(0),
  '2': (shown) => shown.setLevel(1),
  '3': (shown) => shown.setLevel(2),
  '4': (shown) => shown.setLevel(3),
  t: switchTheme,
  '?': () => keys.showModal(),
};

document.addEventListener('keydown', (event) => {
  const { target, key, ctrlKey, metaKey, altKey } = event;
  if (ctrlKey || metaKey || altKey || view === undefined || keys.open) return;
  if (target instanceof HTMLInputElement || target instanceof HTMLSelectElement) {
    if (key === 'Escape') target.blur();
    return;
  }
  const act = Object.hasOwn(ACTIONS, key) ? ACTIONS[key] : undefined;
  if (act === undefined) return;
  event.preventDefault();
  act(view);
});
window.addEventListener('resize', () => view?.fit());

async function open(): Promise<void> {
  if (document.getElementById('history') === null) {
    const source = await unpacked('failure');
    show(source, source);
  } else root.replaceChildren(...historyView(JSON.parse(await unpacked('history')) as HistoryResult));
}

open().catch((error: unknown) => {
  root.prepend(element('p', { class: 'error' }, `This browser cannot open the events of the page: ${String(error)}`));
});
