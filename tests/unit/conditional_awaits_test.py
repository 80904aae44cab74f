#!/usr/bin/env python3
"""Rejects the mixtures of co_await with ?:, && and || that GCC 16 compiles wrongly and without a warning.

GCC moves awaits and temporaries to the front of their statement, so an operand runs although its condition is false.
It is right only where the operator is the outermost one of an `if` condition or of a variable's initialiser.
"""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
LITERAL = r"""R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\])*"|\d[\w'.]*|'(?:\\.|[^'\\])*'"""
TOKEN = re.compile(rf"//[^\n]*|/\*.*?\*/|{LITERAL}|\w+|::|->|&&|\|\||[=!<>+*|&-]=|\S", re.S)
OPERATORS = ("?", "&&", "||")
HEADS = ("if", "while", "for", "switch")


def parse(text):
    """Returns the tokens. A pair of brackets becomes a list that starts with the opening one."""
    stack = [[]]
    for match in TOKEN.finditer(text):
        token = match[0]
        if token in ("(", "[", "{"):
            stack.append([token])
        elif token in (")", "]", "}") and len(stack) > 1:
            group = stack.pop()
            stack[-1].append(group)
        elif not token.startswith(("//", "/*")):
            stack[-1].append(token)
    return stack[0]


def is_block(item):
    return isinstance(item, list) and item[0] == "{" and (";" in item or any(map(is_block, item)))


def groups_of(items):
    return [item for item in items if isinstance(item, list) and not is_block(item)]


def words_of(items):
    """Returns all tokens, except those in the bodies of lambdas."""
    lists = (words_of(item) if isinstance(item, list) else [item] for item in items if not is_block(item))
    return [word for words in lists for word in words]


def expressions_of(items, head=None):
    """Yields each full expression with the keyword whose brackets hold it."""
    current = []
    for item in items:
        if isinstance(item, list) and current and current[-1] in HEADS:
            yield from expressions_of(item[1:], current[-1])
            current = []
        elif item == ";" or (is_block(item) and not any(group[0] == "[" for group in groups_of(current))):
            yield head, current
            yield from lambdas_of([*current, item])
            current = []
        else:
            current.append(item)
    yield head, current
    yield from lambdas_of(current)


def lambdas_of(items):
    for item in items:
        if isinstance(item, list):
            yield from expressions_of(item[1:]) if is_block(item) else lambdas_of(item)


def split(items, separators):
    parts = [[]]
    for item in items:
        if item in separators:
            parts.append([])
        else:
            parts[-1].append(item)
    return parts


def hides_work(group):
    """Returns whether a call or an await depends on an operator within these brackets."""
    for argument in split(group[1:], (",",)):
        for operand in split(argument, OPERATORS)[1:]:
            if groups_of(operand) or "co_await" in operand:
                return True
    return any(map(hides_work, groups_of(group)))


def is_miscompiled(head, items):
    if "co_await" not in words_of(items):
        return False
    if any(map(hides_work, groups_of(items))):
        return True
    operands = split(items, OPERATORS)
    if len(operands) == 1:
        return False
    target = split(items, ("=",))[0] if "=" in items else []
    declares = len(target) > 1 and (target[-2] in (">", "&") or str(target[-2]).isidentifier()) and target[-2] != "else"
    if not (declares or (head == "if" and not target)) or "co_await" in words_of(groups_of(items)):
        return True
    first = next(index for index, operand in enumerate(operands) if "co_await" in operand)
    return any(groups_of(operand) and "co_await" not in operand for operand in operands[first + 1 :])


def findings_in(text):
    found = (items for head, items in expressions_of(parse(text)) if is_miscompiled(head, items))
    return [" ".join(words_of(items)) for items in found]


class ConditionalAwaitsTest(unittest.TestCase):
    def test_finds_the_wrong_forms(self):
        for statement in (
            "co_await (topic ? describe(*topic) : list());",
            "co_await fetch(topic ? std::optional(*topic) : std::nullopt);",
            "co_return job && co_await run();",
            "while (!closing && co_await wait()) {}",
            "done = is_stopped ? Result<>() : co_await commit();",
            "if (co_await open() && check(name())) {}",
            "TRY(value, ready ? co_await read() : 0);",
            "spawn([&]() -> Task<bool> { co_return ready || co_await wait(); });",
        ):
            self.assertEqual(len(findings_in(f"Task<> f() {{ {statement} }}")), 1, statement)

    def test_accepts_the_right_forms(self):
        for statement in (
            "if (!out.empty() && !co_await write(out)) co_return;",
            "const Result<> done = is_stopped() ? Result<>() : co_await commit();",
            "co_await wait(is_idle ? long_round : short_round);",
            "while (a() && b()) co_await wait();",
            "co_await run([&] { return a() && b(); });",
        ):
            self.assertEqual(findings_in(f"Task<> f() {{ {statement} }}"), [], statement)

    def test_sources_have_none(self):
        folders = (ROOT / name for name in ("include", "src", "tests"))
        paths = sorted(path for folder in folders for path in folder.rglob("*") if path.suffix in (".cpp", ".h"))
        texts = {path.relative_to(ROOT): path.read_text() for path in paths}
        found = [f"{path}: {each}" for path, text in texts.items() if "co_await" in text for each in findings_in(text)]
        self.assertFalse(found, "\nUse an `if`, or a variable for the operand:\n" + "\n".join(found))


if __name__ == "__main__":
    unittest.main()
