"""Checks the catalog against Iceberg's REST OpenAPI document, through the client that Apache Polaris
generates from it. The client supplies the operations, the model of each response and its types.

    python3 iceberg-openapi.py URL ID:SECRET DATABASE TABLE

Every operation is called. Prints the status of each as JSON, and fails if a response does not match
its model, has a field that the model lacks, or is rejected without the name of the operation.
"""

import inspect
import json
import re
import sys
import urllib.error
import urllib.parse
import urllib.request

from apache_polaris.sdk.catalog import models
from apache_polaris.sdk.catalog.api.iceberg_catalog_api import IcebergCatalogAPI
from apache_polaris.sdk.catalog.api.iceberg_configuration_api import IcebergConfigurationAPI
from apache_polaris.sdk.catalog.api.iceberg_o_auth2_api import IcebergOAuth2API

url, token, database, table = sys.argv[1:]


def operations():
    """Yields the name, method, path and response models by status of each operation."""
    for api in (IcebergCatalogAPI, IcebergConfigurationAPI, IcebergOAuth2API):
        for member, serialize in vars(api).items():
            if name := re.fullmatch(r"_(\w+)_serialize", member):
                request = inspect.getsource(serialize)
                call = inspect.getsource(getattr(api, name[1]))
                yield (
                    re.sub(r"_(\w)", lambda letter: letter[1].upper(), name[1]),
                    re.search(r"method='(\w+)'", request)[1],
                    re.search(r"resource_path='(.+)'", request)[1],
                    dict(re.findall(r"'(\d[\dX]{2})': \"?(\w+)", call)),
                )


def send(method, path, secret, names):
    path = re.sub(r"{(.+?)}", lambda part: names.get(part[1], "x"), path.replace("/{prefix}", ""))
    body = b"{}" if method == "POST" else None
    if path.endswith("/tokens"):
        form = dict(zip(("client_id", "client_secret"), secret.split(":")))
        body = urllib.parse.urlencode({"grant_type": "client_credentials", **form}).encode()
    request = urllib.request.Request(url + path, body, {"Authorization": f"Bearer {secret}"}, method=method)
    try:
        response = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request)
    except urllib.error.HTTPError as error:
        response = error
    return response.status, json.loads(response.read() or "null")


def without_read_only(value):
    """The models validate the ids of schemas, partition specs and sort orders, but never write them."""
    if isinstance(value, list):
        return [without_read_only(item) for item in value]
    if not isinstance(value, dict):
        return value
    omitted = ("schema-id", "spec-id", "order-id") if "fields" in value else ()
    return {key: without_read_only(item) for key, item in value.items() if key not in omitted}


def check(name, status, body, responses):
    if status == 406:
        # The document lists this status for only some operations, but defines it for all.
        responses = {"406": "IcebergErrorResponse"}
        assert body is None or f" {name} " in body["error"]["message"], (name, body)
    assert str(status) in responses, (name, status)
    if body is not None:
        parsed = getattr(models, responses[str(status)]).from_dict(body)
        # Parsing drops unknown fields, so the round trip finds them.
        assert parsed.to_dict() == without_read_only(body), (name, body, parsed.to_dict())


existing = {"namespace": database, "table": table}
cases = [(token, existing), (token, {}), ("unknown:key", existing)]
statuses = {}
for name, method, path, responses in operations():
    for secret, names in cases:
        status, body = send(method, path, secret, names)
        check(name, status, body, responses)
        statuses.setdefault(name, []).append(status)
print(json.dumps(statuses))
