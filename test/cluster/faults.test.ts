/**
 * Member failures, one after another. Each topic starts in the state that the previous fault left.
 */
import './faults/zone-copy.ts';
import './faults/wrong-clock.ts';
import './faults/metrics.ts';
import './faults/lost-members.ts';
import { shareCluster } from './shared-cluster.ts';

shareCluster([], { another: 'a' });
