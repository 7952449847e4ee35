/** A set of Redis. `SPOP` and `SRANDMEMBER` choose members by their position, which a `Set` can only find by iterating. */
export class MemberSet extends Set<string> {
  /** Made at its first use, and dropped when a member is deleted by its value. */
  #inOrder: string[] | undefined;

  constructor(members: Iterable<string> = []) {
    super();
    for (const member of members) super.add(member);
  }

  /** In the order of insertion. */
  get inOrder(): readonly string[] {
    return (this.#inOrder ??= [...this]);
  }

  override add(member: string): this {
    if (!this.has(member)) this.#inOrder?.push(member);
    return super.add(member);
  }

  override delete(member: string): boolean {
    if (this.has(member)) this.#inOrder = undefined;
    return super.delete(member);
  }

  override clear(): void {
    this.#inOrder = undefined;
    super.clear();
  }

  /** Removes up to `count` random members, and returns them. */
  pop(count: number, random: () => number): readonly string[] {
    const members = (this.#inOrder ??= [...this]);
    const popped: string[] = [];
    while (popped.length < count && members.length > 0) popped.push(...members.splice(Math.floor(random() * members.length), 1));
    for (const member of popped) super.delete(member);
    return popped;
  }
}
