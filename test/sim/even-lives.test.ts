/** Half of the simulation runs (lives.ts). */
import { testLives } from './lives.ts';

testLives(0);
