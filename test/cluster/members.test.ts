/** Any member accepts any request, and members take over each other's work. */
import './members/requests.ts';
import './members/outcomes.ts';
import './members/catalog.ts';
import './members/renames.ts';
import './members/names.ts';
import './members/users.ts';
import './members/batch-load.ts';
import { network, shareCluster } from './shared-cluster.ts';

shareCluster([], { network });
