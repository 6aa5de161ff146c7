// The default ids of a handler's effects.

/** What a node says about a delivery beside its effect id. Both fields are absent if the delivery has no effect key. */
export interface Keys {
  generation?: string;
  /** Begins the ids of events. If it is absent, the effect key does. */
  eventKey?: string;
}

export class Ids {
  constructor(
    private readonly effectKey: string,
    private readonly position: number,
    private readonly keys: Keys,
  ) {}

  ofEvent(index: string): string {
    return `${this.keys.eventKey ?? this.effectKey}/${index}`;
  }

  /** Returns the id of a start, and its cause if the cluster takes one. */
  ofStart(chosenId: string | undefined, index: number, passesSignal = false): { id: string; cause?: string } {
    const { generation } = this.keys;
    if (!generation) return { id: chosenId || `effect/${this.effectKey}/${index}` };
    // Two such starts with one id can make two runs, whose effect ids must differ.
    if (chosenId && passesSignal) return { id: chosenId, cause: `${this.effectKey}/${index}` };
    if (chosenId) return { id: chosenId, cause: `${this.effectKey}/id/${chosenId}` };
    return { id: `effect/${generation}/${this.position}/${index}`, cause: `${this.effectKey}/${index}` };
  }
}
