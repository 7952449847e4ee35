/** A story as lines of text, for the terminal and for the message of a test. */
import { printable } from '../text.js';
import type { Story, StoryLine } from './story.js';

const TIME_WIDTH = 11;
const MARKS = { failure: '>', witness: '>', fault: '!', race: '*' } as const;

/** Milliseconds for runs of less than a second. */
const clockFor = (lastMicros: number): ((micros: number) => string) =>
  lastMicros < 1_000_000 ? (micros) => `${(micros / 1_000).toFixed(1)} ms` : (micros) => `${(micros / 1_000_000).toFixed(4)} s`;

const hostName = (host: string): string => (host === '' ? 'world' : host);

/** The words of a line, with the request that it belongs to. */
const wordsOf = ({ words, request, opens }: StoryLine): string =>
  request === undefined ? words : opens === true ? `request ${request}: ${words}` : `  [${request}] ${words}`;

/** The further lines of the text stand below its first. */
const hanging = (head: string, text: string): readonly string[] =>
  text.split('\n').map((line, at) => `${at === 0 ? head : ' '.repeat(head.length)}${line}`.trimEnd());

/** @param isNumbered whether lines end with the index of their event, which `--at` takes. */
export function storyText({ lines, waiting, parting }: Story, isNumbered = false): readonly string[] {
  const all = [...lines, ...(parting?.failing ?? []), ...(parting?.passing ?? [])];
  const width = Math.max(0, ...all.map(({ host }) => hostName(host).length));
  const timeOf = clockFor(lines.at(-1)?.at ?? 0);
  const rowsOf = (line: StoryLine): readonly string[] => {
    const { mark, at, host, source, rest = [], notes = [], index } = line;
    const place = [...(source === undefined ? [] : [source]), ...(isNumbered ? [`event ${Math.round(index)}`] : [])].join(', ');
    return [
      `${mark === undefined ? ' ' : MARKS[mark]}${timeOf(at).padStart(TIME_WIDTH)}  ${hostName(host).padEnd(width)}  ${wordsOf(line)}${place === '' ? '' : `  (${place})`}`,
      ...rest.flatMap((text) => hanging(' '.repeat(TIME_WIDTH + width + 7), text)),
      ...notes.flatMap((note) => hanging(`${' '.repeat(TIME_WIDTH + width + 5)}- `, note)),
    ];
  };
  return [
    ...(lines.length === 0 ? [] : ['', 'What led there:', ...lines.flatMap(rowsOf)]),
    ...(waiting.length === 0 ? [] : ['', 'At the end:', ...waiting.flatMap((wait) => hanging('  ', wait))]),
    ...(parting === undefined
      ? []
      : [
          '',
          `It passes ${parting.change}. ${parting.isOnlyDifferences ? 'After the two runs part, the failing one has' : 'Where the two runs part, the failing one has'}:`,
          ...parting.failing.flatMap(rowsOf),
          parting.isOnlyDifferences ? 'and the passing one goes on to do what the other no longer does:' : 'and the passing one:',
          ...(parting.passing.length === 0 ? ['  (nothing more of this)'] : parting.passing.flatMap(rowsOf)),
        ]),
  ].map(printable);
}
