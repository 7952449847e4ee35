/** The page of a run contains its case file, so that the page's commands work wherever it is moved or served. */
import { basename } from 'node:path';
import { CASE_IN_PAGE, dataIn } from '../../reports/page/document.js';
import { readText } from '../../src/text/text-file.js';

const FETCH_MS_MAX = 30_000;

const isUrl = (address: string): boolean => /^https?:\/\//.test(address);

/** The last part of its address, without the ending. */
export const pageName = (address: string): string => basename(isUrl(address) ? new URL(address).pathname : address).replace(/\.html?$/, '');

export const isPage = (address: string): boolean => isUrl(address) || /\.html?$/.test(address);

async function fetched(url: string): Promise<string> {
  const remedy = 'save the page, and name that file instead';
  const response = await fetch(url, { signal: AbortSignal.timeout(FETCH_MS_MAX) }).catch((error: Error) => {
    throw new Error(`${(error.cause as Error | undefined)?.message ?? error.message}; ${remedy}`, { cause: error });
  });
  if (!response.ok) throw new Error(`the server responds with ${response.status}; ${remedy}`);
  return response.text();
}

/** The text of the case file at a path or URL, or of the one in the page there. Throws with the reason if there is none. */
export async function caseTextAt(address: string): Promise<string> {
  const text = await (isUrl(address) ? fetched(address) : readText(address));
  if (!/^<!doctype html>/i.test(text)) return text;
  const inPage = dataIn(text, CASE_IN_PAGE);
  if (inPage === undefined) throw new Error('this page contains no case; only the page of a single run does');
  return inPage;
}
