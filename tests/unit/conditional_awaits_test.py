#!/usr/bin/env python3
"""Rejects a co_await that shares its full expression with ?:, && or ||, or that stands beside another call's result.

GCC 16 moves awaits and temporaries to the front of their statement, without a warning. An operand then runs although
its condition is false, or out of order. The few forms that it compiles correctly are too hard to tell from the others.
"""

import itertools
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


def is_group(item, brackets="([{"):
    return isinstance(item, list) and item[0] in brackets


def has_captures(items):
    return any(is_group(item, "[") and not is_group(item[-1], "[") for item in items)


def is_block(item):
    """Returns whether these are braces around statements, as opposed to those of an initializer."""
    return is_group(item, "{") and (";" in item or (any(map(is_block, item)) and not has_captures(item)))


def words_of(items):
    """Returns all tokens, except those in the bodies of lambdas."""
    lists = (words_of(item) if isinstance(item, list) else [item] for item in items if not is_block(item))
    return [word for words in lists for word in words]


def expressions_of(items):
    """Yields each full expression."""
    current = []
    for item in items:
        if isinstance(item, list) and current and current[-1] in HEADS:
            yield from expressions_of(item[1:])
            current = []
        elif item == ";" or (is_block(item) and not has_captures(current)):
            yield current
            yield from lambdas_of([*current, item])
            current = []
        else:
            current.append(item)
    yield current
    yield from lambdas_of(current)


def lambdas_of(items):
    for item in items:
        if isinstance(item, list):
            yield from expressions_of(item[1:]) if is_block(item) else lambdas_of(item)


def has_operator(items):
    words = words_of(items)
    return any(word in OPERATORS and before != "auto" for before, word in itertools.pairwise(["", *words]))


def is_name(item):
    return isinstance(item, str) and item.isidentifier() and item not in ("co_await", "co_return", "co_yield", "else")


def has_call(items):
    """Returns whether the items await, call a function or construct an object. std::move is only a cast."""
    for before, item in itertools.pairwise(["", *items]):
        if item == "co_await":
            return True
        if is_group(item) and not is_block(item):
            is_applied = is_name(before) or before == ">" or is_group(before)
            if (is_applied and item[0] != "[" and before != "move") or has_call(item[1:]):
                return True
    return False


def end_of_chain(items, index):
    """Returns the end of the postfix expression that goes on at the index, such as `.a<b>(c).d`."""
    while index < len(items):
        item = items[index]
        if item == "<" and is_name(items[index - 1]) and ">" in items[index:]:
            while index < len(items) and not is_group(items[index], "({"):
                index += 1
        elif is_group(item) or is_name(item) or item in (".", "->", "::"):
            index += 1
        else:
            break
    return index


def is_beside_call(items):
    """Returns whether a call is neither in an await's operand nor takes the await's result."""
    for index, item in enumerate(items):
        if item == "co_await":
            operand = index + 1
            while items[operand] in ("*", "::", "co_await"):
                operand += 1
            beside = items[:index] + items[end_of_chain(items, operand) :]
        elif is_group(item) and "co_await" in words_of([item]):
            if is_beside_call(item[1:]):
                return True
            end = end_of_chain(items, index + 1)
            arguments = [word for group in items[index + 1 : end] if is_group(group) for word in (",", *group[1:])]
            beside = [*items[:index], *arguments, *items[end:]]
        else:
            continue
        if has_call(beside):
            return True
    return False


def findings_in(text):
    awaiting = (items for items in expressions_of(parse(text)) if "co_await" in words_of(items))
    return [" ".join(words_of(items)) for items in awaiting if has_operator(items) or is_beside_call(items)]


class ConditionalAwaitsTest(unittest.TestCase):
    def expect_findings(self, count, *statements):
        for statement in statements:
            with self.subTest(statement):
                self.assertEqual(len(findings_in(f"Task<> f() {{ {statement} }}")), count)

    def test_rejects_awaits_with_conditional_operators(self):
        self.expect_findings(
            1,
            "co_await (topic ? describe(*topic) : list());",
            "co_await wait(is_idle ? long_round : short_round);",
            "co_return job && co_await run();",
            "while (!closing && co_await wait()) {}",
            "for (int i = 0; i < 3 || co_await wait(); ++i) {}",
            "if (a && co_await f() && b) co_return;",
            "if (a) {} else if (b || !co_await f()) co_return;",
            "const Result<long> converted = is_stopped ? 0 : co_await count();",
            "TRY(value, ready ? co_await read() : 0);",
            "const auto job = ready ? Job{[&] { run(); }, co_await read()} : idle;",
            "spawn([&]() -> Task<bool> { co_return ready || co_await wait(); });",
        )

    def test_rejects_awaits_beside_calls(self):
        self.expect_findings(
            1,
            "const C c{f(), co_await g()};",
            "co_return C{.first = co_await g(), .second = make<int>()};",
            "use(Name{text}, co_await g());",
            "use(co_await f(), co_await g());",
            "co_await use(f(), co_await g());",
            "total = co_await client.count<Topic>(name) + f();",
            "json.key(name).value(co_await g());",
            "failure.error().message += co_await g();",
            "moves = (co_await g()).value_or(Moves());",
        )

    def test_accepts_awaits_that_stand_alone(self):
        self.expect_findings(
            0,
            "if (a() && b()) if (!co_await write(out)) co_return;",
            "if (const auto read = co_await g(); read && is_valid(*read)) co_return;",
            "while (a() && b()) co_await wait();",
            "for (auto&& each : co_await list()) use(each);",
            "co_await run([&] { return a() && b(); });",
            "co_await shard().call<Finished>(f(), g()).result();",
            "TRY(value, co_await read(f(), g()));",
            "use(std::move(name), co_await g());",
            "co_return (co_await g()).value_or(0);",
            'co_await send("a ? b : c");  // a || b',
        )

    def test_sources_have_none(self):
        folders = (ROOT / name for name in ("include", "src", "tests"))
        paths = sorted(path for folder in folders for path in folder.rglob("*") if path.suffix in (".cpp", ".h"))
        texts = {path.relative_to(ROOT): path.read_text() for path in paths}
        found = [f"{path}: {each}" for path, text in texts.items() if "co_await" in text for each in findings_in(text)]
        self.assertFalse(found, "\nUse an `if`, or give the await a statement of its own:\n" + "\n".join(found))


if __name__ == "__main__":
    unittest.main()
