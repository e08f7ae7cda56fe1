package io.rutile.pd.recovery;

import java.util.List;
import java.util.Map;

/**
 * The progress report of one stage, with PD's field names.
 *
 * @param info a one-sentence summary
 * @param time when the stage began
 * @param actions each store's actions
 */
public record RecoveryOutput(
    String info, String time, Map<String, List<String>> actions, List<String> details) {}
