package io.rutile.engine.api;

import java.util.Optional;

/** The column families of the KV engine. */
public enum Cf {
  DEFAULT("default"),
  LOCK("lock"),
  WRITE("write"),
  /** Region metadata and apply state; never visible to clients. */
  RAFT("raft");

  private static final Cf[] DATA = {DEFAULT, LOCK, WRITE};

  private final String wireName;

  Cf(String wireName) {
    this.wireName = wireName;
  }

  public String wireName() {
    return wireName;
  }

  /** The CFs that hold user data, in the order in which snapshots contain them. */
  public static Cf[] data() {
    return DATA.clone();
  }

  /** Looks up a CF by its name in the protocol. The empty name means {@link #DEFAULT}. */
  public static Optional<Cf> ofWireName(String name) {
    return switch (name) {
      case "", "default" -> Optional.of(DEFAULT);
      case "lock" -> Optional.of(LOCK);
      case "write" -> Optional.of(WRITE);
      case "raft" -> Optional.of(RAFT);
      case String other -> Optional.empty();
    };
  }
}
