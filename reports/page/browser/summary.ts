/** The head of the page: what went wrong, in a few sentences. */
import type { PageFacts } from '../page-facts.js';
import { button, element } from './dom.js';

const PENDING_MAX = 3;
/** A longer headline may be cut after its second line. */
const HEADLINE_LENGTH_MAX = 120;

export function summary(facts: PageFacts, onPick: (index: number) => void): HTMLElement {
  const { kind, headline, expected, seen, where, pending, faultsNeeded, turningPoint: turn } = facts;
  const rows: Node[] = [];
  const row = (name: string, mark: string, ...text: readonly (Node | string)[]): void => {
    rows.push(element('dt', { class: mark }, name), element('dd', {}, ...text));
  };
  if (expected !== undefined) row('Expected', 'expected', element('bdi', {}, expected));
  if (seen !== undefined) row('Seen', 'seen', element('bdi', {}, seen), element('small', {}, ` ${where}`));
  else if (pending.length > 0)
    row('Missing', 'seen', element('bdi', {}, pending.slice(0, PENDING_MAX).join('; ')), element('small', {}, ` ${where}`));
  for (const { name, value } of facts.remarks) row(name, 'turn', element('bdi', {}, value));
  if (turn !== undefined) {
    const { event } = turn;
    row(
      'Turning point',
      'turn',
      element('bdi', {}, turn.sentence),
      ' ',
      ...(event === undefined ? [] : [button({ class: 'link' }, () => onPick(event), 'Show it')]),
    );
  }
  if (faultsNeeded !== undefined) row('Faults', 'turn', faultsNeeded);
  const waiting = facts.story?.waiting ?? [];
  if (waiting.length > 0) row('At the end', 'turn', ...waiting.map((wait) => element('div', {}, element('bdi', {}, wait))));
  for (const caveat of facts.caveats) row('Caveat', 'caveat', element('bdi', {}, caveat));
  return element(
    'header',
    { class: 'summary' },
    element('h1', { title: headline }, element('b', {}, `${kind}: `), element('bdi', {}, headline)),
    element('dl', {}, ...rows),
  );
}

const DIFF_CLASSES: Readonly<Record<string, string>> = { '+': 'added', '-': 'removed' };

/** The whole message, with its diff and its stack. Undefined if the headline says it all. */
export function messageOf({ headline, message, diffFrom }: PageFacts): HTMLElement | undefined {
  const lines = [...(headline.length > HEADLINE_LENGTH_MAX ? [headline] : []), ...message];
  if (lines.length === 0) return undefined;
  const firstOfDiff = diffFrom === -1 ? lines.length : lines.length - message.length + diffFrom;
  const shown = lines.map((line, at) =>
    element(
      'span',
      { class: at >= firstOfDiff && !/^\+ actual - expected$/.test(line) ? DIFF_CLASSES[line.charAt(0)] : undefined },
      `${line}\n`,
    ),
  );
  return element('details', { class: 'whole-message', open: true }, element('summary', {}, 'Message'), element('pre', {}, ...shown));
}
