/**
 * A catalogue in which only one check judges a run, so that no other ends it first. Threads load it by its address, whose query `of` names the whole
 * one, and `check` the check.
 */
import type { Catalogue } from '../../src/core/catalogue.js';
import { judgedOnlyBy } from './one-check.js';

const query = new URL(import.meta.url).searchParams;
const { catalogue: whole } = (await import(query.get('of') ?? '')) as { readonly catalogue: Catalogue };

export const catalogue: Catalogue = judgedOnlyBy(query.get('check') ?? '', whole);
