/**
 * PD's part of access control: it stores and edits the policy, and enforces it on its own ports.
 */
@NullMarked
package io.rutile.pd.access;

import org.jspecify.annotations.NullMarked;
