/** Whoever starts a sandbox looks at its state before the host answers, and not again afterwards. */
import { kelpieBug } from './bug.js';

export const sandboxCheckThenAct = kelpieBug({
  id: 'sandbox-check-then-act',
  summary: 'A sandbox that was ended while it started runs all the same',
  spec: { module: 'KelpieSandbox', config: 'CheckThenAct' },
  violates: 'sandbox-state-consistency',
  scenarios: ['sandbox-pools'],
  parts: ({ changeSandbox }) => ({
    changeSandbox(cell, from, to) {
      if (to !== 'running') return changeSandbox(cell, from, to);
      cell.set(to);
      return true;
    },
  }),
});
