/** The commands that run the case again, ready to copy. */
import type { PageFacts } from '../page-facts.js';
import { button, element } from './dom.js';

/** A command with its button. */
export function copyable(command: string): readonly HTMLElement[] {
  const code = element('code', {}, command);
  const copy = button({}, () => void copyFrom(code, copy), 'copy');
  return [code, copy];
}

export function commandBar({ again, shrink }: PageFacts['commands']): HTMLElement {
  return element(
    'div',
    { class: 'commands' },
    element('b', {}, 'Run it again'),
    ...copyable(again),
    shrink === undefined ? undefined : element('span', { class: 'smaller' }, 'find a smaller case: ', element('code', {}, shrink)),
  );
}

/** Not every browser lets a file on disk write to the clipboard. The command is then selected. */
async function copyFrom(code: HTMLElement, copy: HTMLButtonElement): Promise<void> {
  try {
    await navigator.clipboard.writeText(code.textContent ?? '');
    copy.textContent = 'copied';
  } catch {
    window.getSelection()?.selectAllChildren(code);
    copy.textContent = 'selected';
  }
}
