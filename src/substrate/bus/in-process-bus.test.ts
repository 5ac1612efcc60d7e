import { InProcessBus } from '../../../test/support/components/in-process-bus.ts';
import { describeBus } from '../../../test/support/contracts/bus-contract.ts';
import { systemTimers } from '../../host/timers.ts';

describeBus('in process', async () => new InProcessBus(systemTimers));
