package io.rutile.txn.pool;

import io.rutile.proto.kvrpcpb.CommandPri;

/** A task's priority, which selects the queue that it waits in. */
public enum Priority {
  HIGH,
  NORMAL,
  LOW;

  public static Priority of(CommandPri commandPriority) {
    return switch (commandPriority) {
      case High -> HIGH;
      case Low -> LOW;
      case Normal, UNRECOGNIZED -> NORMAL;
    };
  }
}
