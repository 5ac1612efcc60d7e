/** The simulation finds injected bugs (bug-detection.ts). Each of four files has a share of them. */
import { testInjectedBugs } from './bug-detection.ts';

testInjectedBugs(1, 4);
