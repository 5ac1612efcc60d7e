"""Reads a table by PyIceberg. For each line on stdin, which names a snapshot or is empty for the
newest one, it prints a line of JSON: the snapshot, and the rows as they are in Arrow.

    python3 iceberg-reader.py URL TABLE     with the access key in AWS's variables
"""

import json
import os
import sys

from pyiceberg.catalog import load_catalog

url, name = sys.argv[1:]
key, secret = os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"]
catalog = load_catalog("tessera", type="rest", uri=url, token=f"{key}:{secret}")

for line in sys.stdin:
    table = catalog.load_table(name)
    wanted = int(line) if line.strip() else table.metadata.current_snapshot_id
    scan = table.scan(snapshot_id=wanted)
    columns = scan.to_arrow()
    times = [field.name for field in columns.schema if str(field.type) == "timestamp[us]"]
    for at in times:
        whole = columns[at].cast("int64")
        columns = columns.set_column(columns.column_names.index(at), at, whole)
    deleted = int(table.snapshot_by_id(wanted).summary["total-position-deletes"])
    answer = {"snapshot": wanted, "deleted": deleted, "rows": columns.to_pylist()}
    print(json.dumps(answer), flush=True)
