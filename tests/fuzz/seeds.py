#!/usr/bin/env python3
"""Writes the golden encodings and batches as first inputs of the fuzz targets: seeds.py <corpus directory>."""

import gzip
import pathlib
import sys

GOLDEN = pathlib.Path(__file__).resolve().parents[1] / "golden"


def encodings():
    """(name, version, encoding) of every golden message."""
    for path in sorted(GOLDEN.glob("messages_*.txt.gz")):
        for line in gzip.open(path, "rt"):
            name, version, _, encoding, _ = line.split(" ", 4)
            if encoding != "-":
                yield name, int(version), bytes.fromhex(encoding)


def schema_inputs():
    """The schemas of the interop tests, each with a record as JSON."""
    schemas = GOLDEN.parent / "interop" / "schemas"
    line = (schemas / "parts" / "line.proto").read_text().partition("parts;")[2]
    proto = (schemas / "order.proto").read_text().replace("message Unused {}", "").replace("parts.Line", "Line")
    texts = ((schemas / "order.avsc").read_text(), proto.replace('import "parts/line.proto";', "") + line,
             (schemas / "order.json").read_text())
    order = b'{"id":1,"note":"a","state":"PAID","lines":[{"item":"b","price":0.5}],"stock":{"c":2}}'
    for number, text in enumerate(texts):
        yield bytes([number]) + b"\xff".join((text.encode(), text.encode(), order, bytes(5)))


def write_all(directory, inputs):
    directory.mkdir(parents=True, exist_ok=True)
    for number, content in enumerate(inputs):
        (directory / f"golden-{number}").write_bytes(content)


def main():
    corpus = pathlib.Path(sys.argv[1])
    messages = list(encodings())
    names = sorted({name for name, _, _ in messages})
    lowest = {name: min(version for other, version, _ in messages if other == name) for name in names}
    write_all(corpus / "decoders_fuzz", (names.index(name).to_bytes(2, "big") + bytes([version - lowest[name]]) + encoding
                                         for name, version, encoding in messages))
    batches = [path.read_bytes() for path in sorted((GOLDEN / "batches" / "data").glob("*.bin"))]
    batches += [path.read_bytes() for path in sorted((GOLDEN / "log" / "old-formats-0").glob("*.log"))]
    write_all(corpus / "batch_fuzz", (bytes([choices]) + batch for batch in batches for choices in (0x01, 0x21, 0x41)))
    texts = [text[:size] for text in schema_inputs() for size in (20, 150, 2000)] + [b"ab" * 300, bytes(range(20)) * 9]
    write_all(corpus / "gzip_fuzz", (gzip.compress(text, level, mtime=0) for text in texts for level in (0, 1, 9)))
    write_all(corpus / "schema_fuzz", schema_inputs())


if __name__ == "__main__":
    main()
