"""
Reads Arrow streams and Parquet files with pyarrow, and prints a line of JSON for each: its schema
and rows, with scalars formatted as in a Timestream response. Doubles are printed as Python does.
With --rejections, it prints which readers reject each file instead.
"""
import datetime
import json
import sys

import duckdb
import pandas
import polars
import pyarrow as pa
import pyarrow.parquet as pq

EPOCH = datetime.date(1970, 1, 1)
DAY = 86_400 * 10**9


def clock(nanos):
    seconds, fraction = divmod(nanos, 10**9)
    return f"{seconds // 3600:02}:{seconds // 60 % 60:02}:{seconds % 60:02}.{fraction:09}"


def text(scalar):
    kind = scalar.type
    if not scalar.is_valid:
        return None
    if pa.types.is_list(kind):
        return [text(each) for each in scalar.values]
    if pa.types.is_struct(kind):
        return [text(scalar[at]) for at in range(kind.num_fields)]
    if pa.types.is_timestamp(kind):
        days, nanos = divmod(scalar.value, DAY)
        return f"{EPOCH + datetime.timedelta(days)} {clock(nanos)}"
    if pa.types.is_time(kind):
        return clock(scalar.value)
    if pa.types.is_duration(kind):
        days, nanos = divmod(abs(scalar.value), DAY)
        return f"{'-' if scalar.value < 0 else ''}{days} {clock(nanos)}"
    if pa.types.is_boolean(kind):
        return str(scalar.as_py()).lower()
    return str(scalar.as_py())


def readers(path):
    if path.endswith(".parquet"):
        return {
            "pyarrow": lambda: pq.read_table(path),
            "pandas": lambda: pandas.read_parquet(path),
            "polars": lambda: polars.read_parquet(path),
            "duckdb": lambda: duckdb.read_parquet(path).to_arrow_table(),
        }
    stream = lambda: pa.ipc.open_stream(open(path, "rb"))
    return {
        "pyarrow": lambda: stream().read_all(),
        "pandas": lambda: stream().read_pandas(types_mapper=pandas.ArrowDtype),
        "polars": lambda: polars.read_ipc_stream(path),
        "duckdb": lambda: duckdb.from_arrow(stream()).to_arrow_table(),
    }


def is_rejected(read):
    try:
        read()
        return False
    except Exception:
        return True


def content(path):
    tables = {name: read() for name, read in readers(path).items()}
    table = tables["pyarrow"]
    table.validate(full=True)
    assert all(len(each) == len(table) for each in tables.values()), path
    columns = [[text(scalar) for scalar in column] for column in table.columns]
    types = [str(kind) for kind in table.schema.types]
    return {"names": table.column_names, "types": types, "rows": list(zip(*columns))}


if sys.argv[1] == "--rejections":
    for path in sys.argv[2:]:
        print(json.dumps([name for name, read in readers(path).items() if is_rejected(read)]))
else:
    for path in sys.argv[1:]:
        print(json.dumps(content(path)))
