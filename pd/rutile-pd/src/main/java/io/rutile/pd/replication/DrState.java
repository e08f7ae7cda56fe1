package io.rutile.pd.replication;

import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The DR auto-sync state. Immutable. It is stored in the JSON format of TiKV's PD, because
 * administrators read it in the file {@code DR_STATE}.
 *
 * @param stateId an ID allocated for each transition; 0 before the first
 * @param availableStores the stores that continue without the other data center
 * @param sinceMillis the wall-clock start time, persisted only for async and sync_recover
 */
public record DrState(
    DRAutoSyncState state, long stateId, List<Long> availableStores, long sinceMillis) {
  static final DrState NONE = new DrState(DRAutoSyncState.SYNC, 0, List.of(), 0);

  public DrState {
    availableStores = List.copyOf(availableStores);
  }

  /** The state's name in PD's API, such as {@code sync_recover}. */
  public String stateName() {
    return state.name().toLowerCase(Locale.ROOT);
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("state", stateName());
    json.put("state_id", stateId);
    String startField = startTimeField(state);
    if (!startField.isEmpty()) {
      json.put(startField, Instant.ofEpochMilli(sinceMillis).toString());
    }
    if (!availableStores.isEmpty()) {
      json.put("available_stores", availableStores);
    }
    return json;
  }

  /** The JSON field with the state's start time, or empty if it has none. */
  private static String startTimeField(DRAutoSyncState state) {
    return switch (state) {
      case ASYNC -> "async_start";
      case SYNC_RECOVER -> "recover_start";
      case SYNC, ASYNC_WAIT, UNRECOGNIZED -> "";
    };
  }

  /**
   * @throws IllegalArgumentException if the state is unknown
   * @throws DateTimeException if the start time is invalid
   */
  static DrState fromJson(Map<String, ?> json) {
    List<Long> stores =
        json.get("available_stores") instanceof List<?> ids
            ? ids.stream().map(id -> Long.parseLong(String.valueOf(id))).toList()
            : List.of();
    DRAutoSyncState state =
        DRAutoSyncState.valueOf(String.valueOf(json.get("state")).toUpperCase(Locale.ROOT));
    String startField = startTimeField(state);
    return new DrState(
        state,
        Long.parseLong(String.valueOf(json.get("state_id"))),
        stores,
        startField.isEmpty()
            ? 0
            : Instant.parse(String.valueOf(json.get(startField))).toEpochMilli());
  }
}
