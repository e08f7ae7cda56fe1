/**
 * Per-key steps that several commands share: lock, commit and roll back. Each reads through the
 * command's reader and adds to its {@link io.rutile.txn.command.action.TxnChanges}. A step that
 * fails throws, which usually abandons the whole command. Owned by the thread that processes the
 * command.
 */
@NullMarked
package io.rutile.txn.command.action;

import org.jspecify.annotations.NullMarked;
