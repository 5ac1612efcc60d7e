"""Loads a table once with PyIceberg, and refreshes it for each line on stdin. It prints what
iceberg-refresh.ts describes.

    python3 iceberg-refresh.py URL TABLE ID:SECRET
"""

import json
import sys

from pyiceberg.catalog import load_catalog
from pyiceberg.serializers import FromInputFile

url, name, credential = sys.argv[1:]
auth = {"credential": credential, "oauth2-server-uri": f"{url}/v1/oauth/tokens"}
table = load_catalog("tessera", type="rest", uri=url, **auth).load_table(name)

for _ in sys.stdin:
    table.refresh()
    stored = FromInputFile.table_metadata(table.io.new_input(table.metadata_location))
    assert stored == table.metadata
    rows = table.scan().to_arrow()
    delete_files = sum(len(task.delete_files) for task in table.scan().plan_files())
    columns = ",".join(rows.column_names)
    print(json.dumps({"rows": len(rows), "columns": columns, "deleteFiles": delete_files}), flush=True)
