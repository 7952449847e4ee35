/** Property tests draw the same values in every run, so that a change fails only for what it has changed. A test may name its own seed. */
import fc from 'fast-check';

fc.configureGlobal({ seed: 1 });
