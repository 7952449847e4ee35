/** Prints results and errors, so that nothing in them can change a terminal or give commands to a CI system. */
import { printable, printableJson, printableLines } from '../../reports/text.js';
import { ownStream } from './program-output.js';

/** Colours of chalk. Reporters get texts without any, see `printableData`. */
const COLOURS = new RegExp(`(${String.fromCodePoint(0x1b)}\\[\\d+m)`);

const harmless = (text: string): string =>
  text
    .split('\n')
    .map((line) =>
      line
        .split(COLOURS)
        .map((part, at) => (at % 2 === 1 ? part : printable(part)))
        .join(''),
    )
    .join('\n');

/** @param text may have several lines, and colours on a terminal */
export function printText(text: string): void {
  ownStream(process.stdout).write(process.stdout.isTTY ? harmless(text) : printableLines(text));
}

/** @param json from `jsonDocument` */
export const printJson = (json: string): void => void ownStream(process.stdout).write(printableJson(json));

/** One message on stderr, after the name of the command. */
export const printError = (message: string): void => void process.stderr.write(`${printableLines(`kelpie-dst: ${message}`)}\n`);
