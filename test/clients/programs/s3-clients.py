"""
Uses Python's clients of S3 as their users do, against the server that the environment names. The
packages are installed by test/clients/s3-clients.test.ts.

    python3 s3-clients.py boto3 | s3fs | duckdb
"""
import base64
import io
import os
import sys
import zlib

import boto3

BUCKET = f'clients-{sys.argv[1]}'
BODY = bytes(range(256)) * 24_000


def use_boto3(s3):
    from boto3.s3.transfer import TransferConfig

    in_parts = TransferConfig(multipart_threshold=5 << 20, multipart_chunksize=5 << 20)
    whole = base64.b64encode(zlib.crc32(BODY).to_bytes(4, 'big')).decode()
    for key, wanted in {'plain': {}, 'whole': {'ChecksumCRC32': whole}, 'sha': {'ChecksumAlgorithm': 'SHA256'}}.items():
        s3.upload_fileobj(io.BytesIO(BODY), BUCKET, key, ExtraArgs=wanted, Config=in_parts)
        s3.copy({'Bucket': BUCKET, 'Key': key}, BUCKET, 'copy', Config=in_parts)
        assert s3.get_object(Bucket=BUCKET, Key='copy')['Body'].read() == BODY
    head = s3.head_object(Bucket=BUCKET, Key='whole', ChecksumMode='ENABLED')
    assert head['ChecksumCRC32'] == whole, head
    wrong = {'ChecksumCRC32': 'AAAAAA=='}
    try:
        s3.upload_fileobj(io.BytesIO(BODY), BUCKET, 'wrong', ExtraArgs=wrong, Config=in_parts)
        raise AssertionError('a wrong checksum was accepted')
    except s3.exceptions.ClientError as error:
        assert error.response['Error']['Code'] == 'BadDigest', error


def use_s3fs(_):
    import s3fs

    files = s3fs.S3FileSystem(version_aware=True)
    with files.open(f'{BUCKET}/a/rows.csv', 'wb') as file:
        file.write(BODY)
    files.copy(f'{BUCKET}/a/rows.csv', f'{BUCKET}/b.csv')
    assert files.find(BUCKET) == [f'{BUCKET}/a/rows.csv', f'{BUCKET}/b.csv']
    assert files.cat(f'{BUCKET}/b.csv') == BODY
    files.pipe(f'{BUCKET}/log', b'one')
    with files.open(f'{BUCKET}/log', 'ab') as file:
        file.write(b', two')
    assert files.cat(f'{BUCKET}/log') == b'one, two'
    assert files.get_tags(f'{BUCKET}/log') == {}


def use_duckdb(_):
    import glob

    import duckdb
    import duckdb_extension_httpfs

    folder = os.path.dirname(duckdb_extension_httpfs.__file__)
    [extension] = glob.glob(f'{folder}/extensions/*/httpfs.duckdb_extension')
    database = duckdb.connect(config={'allow_unsigned_extensions': 'true'})
    database.execute(f"LOAD '{extension}'")
    host = os.environ['AWS_ENDPOINT_URL'].split('//')[1]
    key, secret = os.environ['AWS_ACCESS_KEY_ID'], os.environ['AWS_SECRET_ACCESS_KEY']
    place = f"ENDPOINT '{host}', URL_STYLE 'path', USE_SSL false, REGION 'us-east-1'"
    database.execute(f"CREATE SECRET (TYPE s3, KEY_ID '{key}', SECRET '{secret}', {place})")
    rows = 'SELECT range AS x, range % 3 AS part FROM range(90000)'
    database.execute(f"COPY ({rows}) TO 's3://{BUCKET}/rows' (FORMAT parquet, PARTITION_BY (part))")
    found = f"SELECT count(*), sum(x) FROM 's3://{BUCKET}/rows/*/*.parquet'"
    assert database.execute(found).fetchall() == [(90000, 4049955000)]


s3 = boto3.client('s3')
s3.create_bucket(Bucket=BUCKET)
globals()[f'use_{sys.argv[1]}'](s3)
# Programs that empty a bucket ask for all versions of its files.
boto3.resource('s3').Bucket(BUCKET).object_versions.delete()
s3.delete_bucket(Bucket=BUCKET)
