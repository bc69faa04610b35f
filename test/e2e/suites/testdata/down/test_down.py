"""Each driver raises its usual error if its system is down. The ports 1 to 5 lead nowhere."""

import smtplib

import psycopg
import psycopg2
import pymysql
import pytest
import redis
import requests


@pytest.mark.parametrize("driver", [psycopg, psycopg2])
def test_postgres(driver):
    with pytest.raises(driver.OperationalError, match="refused"):
        driver.connect("host=127.0.0.1 port=1 user=me")


def test_mysql():
    with pytest.raises(pymysql.OperationalError, match="2003.*refused"):
        pymysql.connect(host="127.0.0.1", port=2, user="me")


@pytest.mark.parametrize("protocol", [2, 3])
def test_redis(protocol):
    with pytest.raises(redis.ConnectionError, match="refused"):
        redis.Redis("127.0.0.1", 3, protocol=protocol, retry=None).get("key")


def test_http():
    with pytest.raises(requests.ConnectionError, match="Failed to establish a new connection.*refused"):
        requests.post("http://127.0.0.1:4/orders")


def test_smtp():
    with pytest.raises(ConnectionRefusedError):
        smtplib.SMTP("127.0.0.1", 5)
