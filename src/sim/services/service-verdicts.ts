/** What a fault does to a request that a host serves, in words for the trace. */
import type { ServiceVerdict } from '../../core/seams.js';
import { roughly } from '../../core/trace.js';

const FAILURES: Readonly<Record<string, string>> = { timeout: 'no response', truncated: 'the response is cut off' };

const whether = (acted: boolean): string => (acted ? 'after it was processed' : 'without being processed');

export function outcomeOf(verdict: ServiceVerdict): string {
  switch (verdict.kind) {
    case 'fail':
      return `${FAILURES[verdict.code] ?? 'the connection is reset'}, ${whether(verdict.acted)}`;
    case 'status':
      return `status ${verdict.status}, ${whether(verdict.acted)}`;
    case 'delay':
      return `waits for ${roughly(verdict.micros)}`;
    case 'garble':
      return 'the body of the response is damaged';
    case 'answer':
      return 'the body of the response is replaced';
    case 'inflate':
      return `the response has ${verdict.bytes} bytes`;
    case 'duplicate':
      return 'is processed twice';
  }
}
