#!/usr/bin/python3 -B
"""Prints the cluster address of each running instance with this cluster's tag. The node allows it 10 s, and repeats it."""
import sys

from aws import Aws, Failure


def seeds(aws: Aws) -> list[str]:
    found = aws.query('ec2', 'DescribeInstances', {
        'Filter.1.Name': 'tag:gossamer:cluster', 'Filter.1.Value.1': aws.settings['CLUSTER'],
        'Filter.2.Name': 'instance-state-name', 'Filter.2.Value.1': 'running'})
    addresses = found.iterfind('.//{*}instancesSet/{*}item/{*}privateIpAddress')
    return [f'{address.text}:{aws.settings["CLUSTER_PORT"]}' for address in addresses]


if __name__ == '__main__':
    try:
        for seed in seeds(Aws(timeout_s=6)):
            print(seed)
    except Failure as failure:
        sys.exit(str(failure))
