"""Runs transactional librdkafka producers. clients_test.go describes the commands."""

import os
import sys
import threading

from confluent_kafka import Producer

TIMEOUT = 60
producers: dict[str, Producer] = {}


def run(name: str, command: str, *arguments: str) -> None:
    if command == "init":
        producers[name] = Producer({
            "bootstrap.servers": sys.argv[1], "transactional.id": name,
            "transaction.timeout.ms": 600_000, "socket.timeout.ms": 5000, "log_level": 0,
        })
        producers[name].init_transactions(TIMEOUT)
    elif command == "begin":
        producers[name].begin_transaction()
    elif command == "send":
        producers[name].produce(arguments[0], arguments[2], partition=int(arguments[1]))
    elif command == "fill":
        for number in range(int(arguments[1]), int(arguments[2])):
            producers[name].produce(arguments[0], bytes(1000), str(number), partition=0)
    elif command == "flush":
        if producers[name].flush(TIMEOUT):
            raise TimeoutError("records are undelivered")
    elif command == "commit":
        producers[name].commit_transaction(TIMEOUT)
    elif command == "abort":
        producers[name].abort_transaction(TIMEOUT)
    elif command == "close":
        del producers[name]
    else:
        raise ValueError(command)


def respond(words: list[str]) -> None:
    try:
        run(*words)
        result = "ok"
    except Exception as error:
        result = repr(error)
    os.write(1, f"{words[0]} {result}\n".encode())


for line in sys.stdin:
    threading.Thread(target=respond, args=(line.split(),), daemon=True).start()
os._exit(0)
