/** The lifecycle of rows over time, which all members see the same way. */
import './sealed-rows/workers.ts';
import './sealed-rows/space.ts';
import './sealed-rows/deleting.ts';
import './sealed-rows/views.ts';
import { ARGS, argsOf } from './sealed-rows/settings.ts';
import { shareCluster } from './shared-cluster.ts';

shareCluster(ARGS, { argsOf, workers: 2 });
