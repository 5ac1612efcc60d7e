/** Renders deploy/ with kustomize, in each combination of its components, and checks the result. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { environmentName, OPTIONS } from '../../src/host/config/options.ts';
import { needs } from '../harness/needs.ts';
import { installed, QUICK_GO_BUILD, runInstaller } from '../support/clients/installed-tools.ts';

const KUSTOMIZE = 'sigs.k8s.io/kustomize/kustomize/v5@v5.8.3';

interface Named {
  readonly name: string;
}

interface Container extends Named {
  readonly env: readonly (Named & { readonly value?: string })[];
  readonly volumeMounts?: readonly Named[];
  readonly startupProbe?: object;
  readonly readinessProbe: { readonly httpGet: { readonly scheme?: string } };
  readonly livenessProbe: { readonly httpGet: { readonly scheme?: string } };
}

interface Pod extends Named {
  readonly initContainers?: readonly Container[];
  readonly containers: readonly Container[];
  readonly volumes: readonly Named[];
}

function renderedPods(components: string): readonly Pod[] {
  const tools = installed([KUSTOMIZE], (target) =>
    runInstaller('env', `GOBIN=${target}`, 'go', 'install', ...QUICK_GO_BUILD, KUSTOMIZE),
  );
  const directory = mkdtempSync(join(tmpdir(), 'tessera-deploy-'));
  cpSync('deploy', directory, { recursive: true });
  appendFileSync(join(directory, 'kustomization.yaml'), `components: [${components}]\n`);
  const text = execFileSync(join(tools, 'kustomize'), ['build', directory], { encoding: 'utf8' });
  rmSync(directory, { recursive: true });
  return parseAllDocuments(text).flatMap((document) => {
    const { metadata, spec } = document.toJS();
    if (spec?.template === undefined) return [];
    const claims = (spec.volumeClaimTemplates ?? []).map(
      (claim: { metadata: Named }) => claim.metadata,
    );
    const { volumes = [], ...pod } = spec.template.spec;
    return { ...pod, name: metadata.name, volumes: [...volumes, ...claims] };
  });
}

const namesOf = (items: readonly Named[] = []) => items.map(({ name }) => name);

describe.each(['', 'tls', 'roles', 'roles, tls'])('with the components [%s]', (components) => {
  test('NATS keeps the probes that restart it after a full disk', needs('go'), () => {
    const probesIn = (pods: readonly Pod[]) =>
      pods.flatMap(({ initContainers = [] }) =>
        initContainers.map((nats) => [nats.startupProbe, nats.readinessProbe, nats.livenessProbe]),
      );
    const probes = probesIn(renderedPods(components));
    expect(JSON.stringify(probes)).toContain('write error');
    expect(probes).toEqual(probesIn(renderedPods('')));
  });

  test('settings, probes and volumes of each pod fit together', needs('go'), () => {
    const hasTls = components.includes('tls');
    const settings = OPTIONS.map(({ name }) => environmentName(name));
    const pods = renderedPods(components);
    expect(pods.length).toBeGreaterThan(1);
    for (const { name, containers, initContainers = [], volumes } of pods) {
      const mounts = [...containers, ...initContainers].flatMap((one) => namesOf(one.volumeMounts));
      expect(namesOf(volumes), name).toEqual(expect.arrayContaining(mounts));
      const { env, readinessProbe, livenessProbe } = containers[0]!;
      const given = namesOf(env).filter((variable) => variable.startsWith('TESSERA_'));
      expect(settings, name).toEqual(expect.arrayContaining(given));
      expect(new Set(given).size, name).toBe(given.length);
      const isSecure = [
        given.includes('TESSERA_TLS_CERT'),
        env.some((each) => each.name === 'TESSERA_NATS' && each.value?.startsWith('tls://')),
        ...[readinessProbe, livenessProbe].map(({ httpGet }) => httpGet.scheme === 'HTTPS'),
      ];
      expect(isSecure, name).toEqual(isSecure.map(() => hasTls));
    }
  });
});
