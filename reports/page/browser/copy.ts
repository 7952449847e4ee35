/** Commands that a reader copies. */
import { button, element } from './dom.js';

/** The path or URL of this page, or of one beside it, as a command takes it. Undefined where a viewer has given the page no address. */
export function addressOf(relative = ''): string | undefined {
  if (!['file:', 'http:', 'https:'].includes(location.protocol)) return undefined;
  const { protocol, host, origin, pathname, search } = new URL(relative, location.href);
  if (protocol !== 'file:') return origin + pathname + search;
  // On Windows, the URL has a slash before the drive, or the server of a share as its host.
  return decodeURIComponent(host === '' ? pathname.replace(/^\/(?=[A-Za-z]:)/, '') : `//${host}${pathname}`);
}

export function copyButton(code: Element): HTMLButtonElement {
  const copy = button({ class: 'copy' }, () => void copyFrom(code, copy), 'Copy');
  copy.addEventListener('blur', () => copy.replaceChildren('Copy'));
  return copy;
}

/** A command with its button. */
export function copyable(command: string): HTMLElement {
  const code = element('code', {}, command);
  return element('span', { class: 'command' }, code, copyButton(code));
}

/** Browsers give no clipboard to a page over plain HTTP. The command is then selected. */
async function copyFrom(code: Element, copy: HTMLButtonElement): Promise<void> {
  try {
    await navigator.clipboard.writeText(code.textContent ?? '');
    copy.textContent = 'Copied';
  } catch {
    window.getSelection()?.selectAllChildren(code);
    copy.textContent = 'Selected';
  }
}
