"""Decodes payloads. The cell accepts JSON that Python refuses: very deep nesting, and numbers with very many digits."""

import json
import re
from collections.abc import Iterator
from typing import Any

_TOKEN = re.compile(rb'"(?:[^"\\]++|\\.)*+"|[][{},:]')
# A pop's response is an object, with an array of objects.
_MESSAGE_DEPTH = 3


class UndecodablePayload(Exception):
    """Takes the place of a payload, and is the error with which its job fails."""


def decode_payload(text: bytes) -> Any:
    try:
        return json.loads(text)
    except (ValueError, RecursionError) as cause:
        return UndecodablePayload(f"the payload can't be decoded: {cause}")


def decode_pop(response: bytes) -> Any:
    """Decodes a pop's response. If that fails, each payload is cut out and decoded alone."""
    result = decode_payload(response)
    if not isinstance(result, UndecodablePayload):
        return result
    rest, payloads, position = [], [], 0
    for start, end in _payload_spans(response):
        rest.append(response[position:start])
        payloads.append(decode_payload(response[start:end]))
        position = end
    result = json.loads(b"null".join([*rest, response[position:]]))
    for message, payload in zip(result["messages"], payloads, strict=True):
        message["data"] = payload
    return result


def _payload_spans(response: bytes) -> Iterator[tuple[int, int]]:
    depth, start, previous = 0, 0, b""
    for match in _TOKEN.finditer(response):
        token = match[0]
        if depth == _MESSAGE_DEPTH and token == b":" and previous == b'"data"':
            start = match.end()
        elif depth == _MESSAGE_DEPTH and start and token in (b",", b"}"):
            yield start, match.start()
            start = 0
        depth += (token in (b"[", b"{")) - (token in (b"]", b"}"))
        previous = token
