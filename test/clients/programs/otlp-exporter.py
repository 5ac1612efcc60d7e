"""Exports metrics with OpenTelemetry's SDK for Python, configured by the OTEL_ variables.

Then checks the responses with the protocol's own message classes, and that gRPC is rejected.
"""
import logging
import os
import time
import urllib.error
import urllib.request

from google.rpc.status_pb2 import Status
from opentelemetry.exporter.otlp.proto.grpc.metric_exporter import OTLPMetricExporter as GrpcExporter
from opentelemetry.exporter.otlp.proto.http.metric_exporter import OTLPMetricExporter
from opentelemetry.proto.collector.metrics.v1 import metrics_service_pb2 as service
from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import InMemoryMetricReader, MetricExportResult, PeriodicExportingMetricReader
from opentelemetry.util.re import parse_env_headers

reader = InMemoryMetricReader()
provider = MeterProvider([PeriodicExportingMetricReader(OTLPMetricExporter()), reader])
meter = provider.get_meter('shop', '1.2')
attributes = {'http.route': '/cart', 'status': 200, 'cached': True}
meter.create_counter('requests').add(3, attributes)
meter.create_up_down_counter('queue').add(-1.5, attributes)
meter.create_gauge('celsius', unit='Cel').set(21.5, attributes)
duration = meter.create_histogram('duration', unit='s', explicit_bucket_boundaries_advisory=[0.5, 2])
for seconds in (0.25, 1, 1.5, 4):
    duration.record(seconds, attributes)
collected = reader.get_metrics_data()
provider.shutdown()


def post(body):
    headers = {**parse_env_headers(os.environ['OTEL_EXPORTER_OTLP_HEADERS']), 'Content-Type': 'application/x-protobuf'}
    url = os.environ['OTEL_EXPORTER_OTLP_ENDPOINT'] + '/v1/metrics?db=otel/summaries'
    try:
        return urllib.request.urlopen(urllib.request.Request(url, body, headers)).read()
    except urllib.error.HTTPError as error:
        return error.read()


# The SDK has no summaries, which come from the Collector's Prometheus receiver.
now = time.time_ns()
summary = {'time_unix_nano': now, 'count': 2, 'sum': 3, 'quantile_values': [{'quantile': 0.5, 'value': 1.25}]}
metrics = [
    {'name': 'pause', 'summary': {'data_points': [summary]}},
    {'name': 'stale', 'gauge': {'data_points': [{'time_unix_nano': now, 'flags': 1}]}},
    {'name': 'size', 'exponential_histogram': {'data_points': [{'time_unix_nano': now}]}},
]
request = service.ExportMetricsServiceRequest(resource_metrics=[{'scope_metrics': [{'metrics': metrics}]}])
partial = service.ExportMetricsServiceResponse.FromString(post(request.SerializeToString())).partial_success
assert partial.rejected_data_points == 1 and 'size: exponential' in partial.error_message, partial
status = Status.FromString(post(b'\x0a\x05'))
assert status.code == 3 and 'protobuf' in status.message, status

logged = []
handler = logging.Handler()
handler.emit = lambda record: logged.append(record.getMessage())
logging.getLogger().addHandler(handler)
assert GrpcExporter().export(collected) == MetricExportResult.FAILURE
assert len(logged) == 1 and 'UNIMPLEMENTED' in logged[0], logged
