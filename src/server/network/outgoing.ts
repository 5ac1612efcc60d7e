/** Configures outgoing connections within a cluster: to members and to the NATS servers. */
import { assertDefined } from '../../base/assert.ts';
import { systemClock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import type { Logger } from '../../host/logger.ts';
import { Outgoing } from '../../host/network/outgoing.ts';
import { seldom } from '../../host/seldom.ts';
import type { NatsSecurity } from '../../substrate/nats/api.ts';
import type { Certificates } from './certificate.ts';

interface OutgoingDeps {
  readonly config: Config;
  readonly certificates: Certificates;
  readonly logger: Logger;
}

export function newOutgoing({ config, certificates, logger }: OutgoingDeps): Outgoing {
  const onRefusal = seldom(systemClock, (url: string, { message }: Error) => {
    logger.warn({ url, reason: message }, 'the certificate of a member is refused; see tls-ca');
  });
  return new Outgoing({
    authorities: certificates.authorities,
    name: config.membersName,
    onRefusal,
  });
}

export function natsSecurity({ config, certificates, logger }: OutgoingDeps): NatsSecurity {
  const { needsTls, login } = assertDefined(config.cluster, 'a cluster').nats;
  return {
    needsTls,
    login,
    authorities: certificates.authorities,
    certificate: () => certificates.own?.current(),
    name: config.membersName,
    onRefusal: seldom(systemClock, (reason: string) => {
      logger.warn({ reason }, 'a NATS server cannot be used');
    }),
  };
}
