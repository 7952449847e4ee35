/** The script of a storm's page. It completes the commands that name a page, and gives each command its button. */
import { Commands, type PageCommands } from '../page-commands.js';
import { addressOf, copyButton } from './copy.js';

for (const code of document.querySelectorAll<HTMLElement>('.command > code')) {
  const { page, parts } = code.dataset;
  if (page !== undefined && parts !== undefined) code.textContent = new Commands(JSON.parse(parts) as PageCommands, addressOf(page)).again;
  code.after(copyButton(code));
}
