# The network of an example: in each zone, a subnet for the balancer and one for the nodes. All are public, which saves a NAT
# gateway; the security groups keep the nodes closed.

data "aws_availability_zones" "all" {
  state = "available"

  filter {
    name   = "zone-type"
    values = ["availability-zone"]
  }

  exclude_zone_ids = ["use1-az3"] # has no current instance types
}

locals {
  zones = slice(data.aws_availability_zones.all.names, 0, min(3, length(data.aws_availability_zones.all.names)))
}

resource "aws_vpc" "this" {
  cidr_block           = "10.0.0.0/16"
  enable_dns_hostnames = true
  tags                 = { Name = var.name }
}

resource "aws_internet_gateway" "this" {
  vpc_id = aws_vpc.this.id
  tags   = { Name = var.name }
}

resource "aws_route" "internet" {
  route_table_id         = aws_vpc.this.main_route_table_id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.this.id
}

resource "aws_subnet" "balancer" {
  count = length(local.zones)

  vpc_id            = aws_vpc.this.id
  availability_zone = local.zones[count.index]
  cidr_block        = "10.0.${count.index}.0/24"
  tags              = { Name = "${var.name}-balancer" }

  depends_on = [aws_route.internet]
}

resource "aws_subnet" "nodes" {
  count = length(local.zones)

  vpc_id            = aws_vpc.this.id
  availability_zone = local.zones[count.index]
  cidr_block        = "10.0.${10 + count.index}.0/24"
  tags              = { Name = "${var.name}-nodes" }

  depends_on = [aws_route.internet]
}
