/**
 * Exports metrics with OpenTelemetry's SDK for JavaScript, configured by the OTEL_ variables:
 * otlp-exporter.mjs DIRECTORY EXPORTER.
 */
import { createRequire } from 'node:module';

const [, , directory, exporterPackage] = process.argv;
const load = createRequire(`${directory}/`);
const { diag, DiagConsoleLogger, DiagLogLevel, ValueType } = load('@opentelemetry/api');
const { detectResources, envDetector } = load('@opentelemetry/resources');
const { MeterProvider, PeriodicExportingMetricReader } = load('@opentelemetry/sdk-metrics');
const { OTLPMetricExporter } = load(exporterPackage);

diag.setLogger(new DiagConsoleLogger(), DiagLogLevel.WARN);
const provider = new MeterProvider({
  resource: detectResources({ detectors: [envDetector] }),
  readers: [new PeriodicExportingMetricReader({ exporter: new OTLPMetricExporter() })],
});
const meter = provider.getMeter('shop', '1.2');
const attributes = { 'http.route': '/cart', status: 200, cached: true };
meter.createCounter('requests', { valueType: ValueType.INT }).add(3, attributes);
meter.createUpDownCounter('queue').add(-1.5, attributes);
meter.createGauge('celsius', { unit: 'Cel' }).record(21.5, attributes);
const advice = { explicitBucketBoundaries: [0.5, 2] };
const duration = meter.createHistogram('duration', { unit: 's', advice });
for (const seconds of [0.25, 1, 1.5, 4]) duration.record(seconds, attributes);
await provider.shutdown();
