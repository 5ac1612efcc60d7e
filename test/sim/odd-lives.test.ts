/** The other half of the simulation runs (lives.ts). */
import { testLives } from './lives.ts';

testLives(1);
