"""pyiceberg and DuckDB for tests/lib/iceberg_readers.py. Each line of input names a function of this file.

The result is pickled into a file. Then "done" or "failed" is printed.
"""

import importlib.resources
import json
import pathlib
import pickle
import sys
import traceback
import types

import duckdb
import pyarrow.parquet
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.table import StaticTable


def as_rows(arrow_table):
    return arrow_table.to_pylist(maps_as_pydicts="strict")


def folder_of(table):
    return f"{table.directory}/{table.namespace}/{table.name}"


def load(table):
    if table.directory:
        return StaticTable.from_metadata(folder_of(table))
    return RestCatalog("rest", uri=table.uri, **table.storage).load_table((*table.namespace.split("."), table.name))


def connect():
    """Returns a new database, because an old one may have cached a table."""
    duck = duckdb.connect(config={"autoinstall_known_extensions": False})
    duck.execute("SET TimeZone = 'UTC'; SET enable_progress_bar = false")
    return duck


def pyiceberg_rows(table, where, columns):
    return as_rows(load(table).scan(row_filter=where or "true", selected_fields=tuple(columns or "*")).to_arrow())


def pyiceberg_query(table, sql):
    with connect() as duck:
        duck.register("t", load(table).scan().to_arrow_batch_reader())
        return as_rows(duck.execute(sql).to_arrow_table())


def pyiceberg_code(table, code):
    variables = {"table": load(table), "result": None}
    exec(code, variables)
    return variables["result"]


def duckdb_query(table, sql):
    with connect() as duck:
        for name in ("httpfs", "avro", "iceberg"):
            folder = importlib.resources.files(f"duckdb_extension_{name}") / f"extensions/v{duckdb.__version__}"
            duck.execute(f"LOAD '{folder}/{name}.duckdb_extension'")
        if storage := table.storage:
            duck.execute(
                f"CREATE SECRET (TYPE s3, KEY_ID '{storage['s3.access-key-id']}', "
                f"SECRET '{storage['s3.secret-access-key']}', REGION '{storage['s3.region']}', "
                f"ENDPOINT '{storage['s3.endpoint'].removeprefix('http://')}', URL_STYLE 'path', USE_SSL false)"
            )
        source = f"iceberg_scan('{folder_of(table)}')"
        if table.uri:
            duck.execute(
                f"ATTACH '' AS lake (TYPE iceberg, ENDPOINT '{table.uri}', AUTHORIZATION_TYPE 'none', "
                "ACCESS_DELEGATION_MODE 'none', SUPPORT_NESTED_NAMESPACES true)"
            )
            source = f'lake."{table.namespace}"."{table.name}"'
        duck.execute(f"CREATE TEMPORARY VIEW t AS FROM {source}")
        return as_rows(duck.execute(sql).to_arrow_table())


def parquet_rows(folder):
    files = sorted(pathlib.Path(folder).glob("*.parquet"))
    return [row for file in files for row in as_rows(pyarrow.parquet.ParquetFile(file).read())]


def serve(request):
    arguments = request["arguments"]
    if "table" in arguments:
        arguments["table"] = types.SimpleNamespace(**arguments["table"])
    pathlib.Path(request["result"]).write_bytes(pickle.dumps(globals()[request["function"]](**arguments)))


if __name__ == "__main__":
    for line in sys.stdin:
        try:
            serve(json.loads(line))
            print("done", flush=True)
        except Exception as error:
            traceback.print_exc()
            print(f"failed: {error!r:.1000}", flush=True)
