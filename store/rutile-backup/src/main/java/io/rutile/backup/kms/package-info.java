/** Master keys in AWS KMS, Google Cloud KMS and Azure Key Vault, through the vendors' libraries. */
@NullMarked
package io.rutile.backup.kms;

import org.jspecify.annotations.NullMarked;
