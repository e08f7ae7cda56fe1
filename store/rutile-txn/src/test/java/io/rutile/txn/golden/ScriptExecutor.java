package io.rutile.txn.golden;

import com.google.protobuf.Message;

/** Executes a script's requests, in process or over the network. */
public interface ScriptExecutor extends AutoCloseable {
  Message execute(Message request);

  /** Runs a control command, such as holding writes; returns false if it is not supported. */
  boolean control(String command);

  @Override
  void close();
}
