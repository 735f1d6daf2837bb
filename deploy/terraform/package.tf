# The bucket keeps every package as a version of one object, so earlier versions of the launch template can still boot.

locals {
  # A destroy needs no package. Any other plan stops at the precondition of aws_s3_object.packages.
  package_sha256 = try(filesha256(var.package), "missing")
}

resource "aws_s3_bucket" "packages" {
  bucket_prefix = "${var.name}-"
  force_destroy = true
  tags          = local.tags
}

resource "aws_s3_bucket_public_access_block" "packages" {
  bucket                  = aws_s3_bucket.packages.id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

resource "aws_s3_bucket_versioning" "packages" {
  bucket = aws_s3_bucket_public_access_block.packages.bucket

  versioning_configuration {
    status = "Enabled"
  }
}

# The key must never change, because the provider deletes all versions of an object that it replaces.
resource "aws_s3_object" "packages" {
  bucket                 = aws_s3_bucket_versioning.packages.bucket
  key                    = "packages/package"
  source                 = var.package
  source_hash            = local.package_sha256
  server_side_encryption = "AES256"

  lifecycle {
    precondition {
      condition     = local.package_sha256 != "missing"
      error_message = "package must be a file that exists and can be read; deploy/package.sh builds one."
    }
  }
}

# The provider uploads the same file again if its path changes. The nodes keep the first version, so that they are not replaced.
resource "terraform_data" "package_version" {
  input            = aws_s3_object.packages.version_id
  triggers_replace = [aws_s3_object.packages.bucket, local.package_sha256]

  lifecycle {
    ignore_changes = [input]
  }
}

# A state from before release 0.8 has this object, which running instances may still boot from. It stays in the bucket.
removed {
  from = aws_s3_object.package

  lifecycle {
    destroy = false
  }
}

# apply.py finds the module in a plan by this resource, and checks these values before it applies the plan.
resource "terraform_data" "gossamer_deployment" {
  input = {
    package      = var.package
    architecture = local.architecture
    program      = var.command[0]
    account      = data.aws_caller_identity.current.account_id
  }
}
