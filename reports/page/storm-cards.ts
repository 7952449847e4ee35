/** The card of a group of failures, with which the page of a storm begins. */
import { causeLines, groupScenarios, isOpen, type ListedGroup, printedCommand } from '../failure-groups.js';
import { withVariables } from '../shell-command.js';
import { counted, grouped } from '../text.js';
import { escaped } from './document.js';
import { Commands, type CommandSetting, type PageCommands } from './page-commands.js';
import { command, folded, text } from './storm-markup.js';

const SEEDS_MAX = 20;

/** The page of a group's smallest failure. */
export interface SavedPage {
  /** Relative to the page of the storm. */
  readonly address: string;
  readonly isShrunk: boolean;
  /** For a failure that no seed repeats. */
  readonly commands: PageCommands;
}

export const inSetting = (line: string, { variables, isPowerShell }: CommandSetting): string =>
  command(withVariables(variables, line, isPowerShell));

function seedsMarkup({ seeds, count }: ListedGroup): string {
  if (seeds.length === 0) return text(`none: ${counted(count, 'guided run')}`);
  const rest = seeds.slice(SEEDS_MAX);
  const unnamed = count === seeds.length ? '' : `, and ${grouped(count - seeds.length)} more`;
  if (rest.length === 0) return escaped(seeds.join(', ') + unnamed);
  return (
    escaped(seeds.slice(0, SEEDS_MAX).join(', ')) + folded(`and ${grouped(count - SEEDS_MAX)} more`, escaped(rest.join(', ') + unnamed))
  );
}

/** The command of a guided run names a file, which moves with the storm. Its page has the same case, and the browser knows where that is. */
function commandOf(group: ListedGroup, page: SavedPage | undefined, setting: CommandSetting): string {
  if (page === undefined || group.reproduceWithHash !== undefined) return inSetting(printedCommand(group), setting);
  const attributes = ` data-page="${escaped(encodeURI(page.address))}" data-parts="${escaped(JSON.stringify(page.commands))}"`;
  return command(new Commands(page.commands).again, attributes);
}

export function cardOf(group: ListedGroup, page: SavedPage | undefined, setting: CommandSetting): string {
  const { message, count, smallest } = group;
  const link =
    page &&
    `<a href="${escaped(encodeURI(page.address))}">Open ${page.isShrunk ? 'the shrunk case of ' : ''}seed ${text(String(smallest.seed))}</a>`;
  const rows = {
    Runs: text(`${grouped(count)}, in ${groupScenarios(group)}. The command repeats the shortest.`),
    Seeds: seedsMarkup(group),
    Cause: causeLines(group).map(text).join('<br>'),
  };
  return [
    `<article class="card${isOpen(group) ? '' : ' accepted'}">`,
    `<header><h3>${text(message)}</h3>${link ?? ''}</header>`,
    `<dl>${Object.entries(rows)
      .flatMap(([name, value]) => (value === '' ? [] : `<dt>${name}</dt><dd>${value}</dd>`))
      .join('')}</dl>`,
    commandOf(group, page, setting),
    '</article>',
  ].join('');
}
