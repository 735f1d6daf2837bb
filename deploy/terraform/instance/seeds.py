#!/usr/bin/python3 -B
"""Prints the cluster address of each running instance with this cluster's tag. The node allows it 10 s, and repeats it."""
import sys

from aws import Aws, Failure


def main() -> None:
    aws = Aws(timeout_s=6)
    found = aws.query('ec2', 'DescribeInstances', {
        'Filter.1.Name': 'tag:gossamer:cluster', 'Filter.1.Value.1': aws.settings['CLUSTER'],
        'Filter.2.Name': 'instance-state-name', 'Filter.2.Value.1': 'running'})
    for address in found.iterfind('.//{*}instancesSet/{*}item/{*}privateIpAddress'):
        print(f'{address.text}:{aws.settings["CLUSTER_PORT"]}')


if __name__ == '__main__':
    try:
        main()
    except Failure as failure:
        sys.exit(str(failure))
